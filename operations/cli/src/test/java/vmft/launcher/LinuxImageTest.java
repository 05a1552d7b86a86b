package vmft.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.launcher.FakeMachine.Launch;
import vmft.launcher.FakeMachine.Result;

/** {@code vmft image} with a fake apt that knows a few packages. */
@Tag("slow")
class LinuxImageTest {
  /** Fails with the messages of the real apt-get. */
  private static final String APT =
      """
      for word in "$@"; do case $word in Dir::Etc::SourceList=*) sources=${word#*=} ;; esac; done
      case $* in
        indextargets*) echo "${APT_TARGET-Debian|Debian|http://mirror.example/debian/}" ;;
        *" update") [ -z "${APT_IS_OFFLINE-}" ] || { echo "E: Could not resolve 'mirror.example'"; exit 100; }
          [ -z "${APT_HAS_NO_SECURITY-}" ] || ! grep security "$sources" ;;
        *" install linux-image-riscv64") echo 'Inst kmod (34-2 Debian:13 [riscv64])'
          echo 'Inst linux-image-6.12.1-riscv64 (6.12.1-1 Debian:13 [riscv64])' ;;
        *" install linux-image-cloud-amd64") echo 'Inst linux-image-6.12.1-cloud-amd64 (6.12.1-1 Debian:13 [amd64])' ;;
        *"no-such-package"*) echo 'E: Unable to locate package no-such-package' >&2; exit 100 ;;
        *"any-server"*) printf '%s\\n' 'Package any-server is a virtual package provided by:' '  nginx 1.26' '  apache2 2.4' ''
          echo "E: Package 'any-server' has no installation candidate" >&2; exit 100 ;;
        *" --simulate "*) echo "Inst $(grep -oE 'busybox(-static)?' <<<"$*") (1:1.37-6 Debian:13 [riscv64])"
          case $* in *e2fsprogs*) echo 'Inst e2fsprogs (1.47-3 Debian:13 [riscv64])' ;; esac
          case $* in *postgresql*) printf 'Inst %s (17 Debian:13 [riscv64])\\n' postgresql perl-base libicu76 ;; esac
          case $* in *redis-server*) echo 'Inst redis-server (5:8.0-3 Debian:13 [riscv64])' ;; esac ;;
        *" download "*) mkdir -p "$HOME/mirror"
          [ ! -e "$HOME/mirror/has-moved-on" ] || { rm "$HOME/mirror/has-moved-on"; echo 'E: 404  Not Found'; exit 100; }
          for word in "$@"; do case $word in
            Dir::*|APT::*|Acquire::*) ;;
            *=*) version=${word#*=}; echo > "${word%%=*}_${version//:/%3a}_riscv64.deb" ;;
          esac; done ;;
      esac
      """;

  /** Writes a package's files to stdout as a tar archive. */
  private static final String DPKG_DEB =
      """
      files=$(mktemp -d)
      cd "$files"
      case $2 in
        */linux-image-*) mkdir -p boot usr/lib/modules/6.12.1-riscv64/kernel
          printf "%56s${KERNEL_MAGIC-RSC\\005}%8s" '' '' > boot/vmlinux-6.12.1-riscv64
          case $2 in *-cloud-amd64_*) printf '%514sHdrS' '' > boot/vmlinux-6.12.1-riscv64 ;; esac
          echo kernel/crypto/crc32c_generic.ko > usr/lib/modules/6.12.1-riscv64/modules.builtin
          for module in failover net_failover virtio_mmio virtio_net virtio_blk virtio-rng virtio_balloon crc16 mbcache jbd2 ext4 \\
            virtio_pci xfs xor raid6_pq btrfs nls_cp437 nls_ascii fat vfat dm-mod dm-bufio dm-snapshot scsi_mod sd_mod virtio_scsi; do
            echo $module > usr/lib/modules/6.12.1-riscv64/kernel/$module.ko.xz
          done ;;
        */e2fsprogs_*) mkdir -p usr/sbin; touch usr/sbin/{mke2fs,resize2fs,debugfs} ;;
        *) name=${2##*/}; mkdir -p usr/bin usr/share/doc usr/include
          touch usr/bin/busybox "usr/share/doc/${name%%_*}" "usr/include/${name%%_*}.h" ;;
      esac
      tar -c .
      rm -r "$files"
      """;

  private static final String CPIO =
      """
      for word in "$@"; do case $word in --file=*) file=${word#*=} ;; esac; done
      tr '\\0' '\\n' > "$file"
      [ -z "${INITRAMFS_MIB-}" ] || head -c "${INITRAMFS_MIB}M" /dev/zero >> "$file"
      """;

  private static final String MAKE =
      """
      for word in "$@"; do case $word in BUILD=*) mkdir -p "${word#*=}" ;; TO=*) touch "${word#*=}"/{jit,follow-clock} ;; esac; done
      case $* in *BUILD=*) exit ;; esac
      """
          + FakeMachine.MAKE_THAT_BUILDS;

  @TempDir private Path folder;
  private FakeMachine machine;

  @BeforeEach
  void createMachineWithAptAndMirror() throws IOException {
    machine =
        new FakeMachine(folder)
            .copyIntoClone("guest-images/linux")
            .copyIntoClone("guest-images/debian")
            .copyIntoClone("guest-images/runtime")
            .copyIntoClone("guest-images/loader");
    machine.tool("apt-get", APT).tool("dpkg-deb", DPKG_DEB).tool("cpio", CPIO).tool("make", MAKE);
    machine
        .tool("xz", "cat \"$2\"")
        .tool("riscv64-unknown-elf-gcc", "")
        .tool("x86_64-linux-gnu-gcc", "");
    Files.createFile(folder.resolve("keyring"));
  }

  @Test
  void buildsGuestFromKernelModulesAndNamedPackages() throws Exception {
    Result result = image("--package", "redis-server");

    assertThat(result.err()).contains("4 packages", "runs redis on port 6379", "digest ");
    assertThat(result.exit()).isZero();
    assertThat(result.out().strip()).isEqualTo(guest("linux-redis-server").toString());
    assertThat(guest("linux-redis-server"))
        .isDirectoryContaining("glob:**/Image")
        .isDirectoryContaining("glob:**/initramfs.cpio")
        .isDirectoryContaining("glob:**/SHA256SUMS");
    assertThat(Files.readAllLines(guest("linux-redis-server").resolve("initramfs.cpio")))
        .isSorted()
        .contains("./init", "./usr/bin/busybox", "./lib", "./usr/share/vmft/jit")
        .contains("./usr/lib/modules/virtio_net.ko", "./usr/lib/modules/ext4.ko.xz")
        .contains("./usr/sbin/mke2fs", "./usr/sbin/resize2fs")
        .doesNotContain("./usr/sbin/debugfs", "./volume", "./usr/lib/modules/crc32c_generic.ko");
  }

  @Test
  @EnabledOnOs(architectures = "amd64")
  void newGuestIsAmd64AndAnExistingOneKeepsItsArchitecture() throws Exception {
    Map<String, String> plain = new HashMap<>(environment());
    plain.remove("VMFT_ARCH");
    image("--name", "old");

    for (String name : List.of("old", "new")) {
      Result result = machine.vmftWith(plain, "image", "linux", "--name", name, "--refresh");
      assertThat(result.exit()).as(result.err()).isZero();
    }
    image("--name", "new", "--refresh");

    assertThat(properties("old")).containsEntry("kernel-version", "6.12.1-riscv64");
    assertThat(properties("new")).containsEntry("kernel-version", "6.12.1-cloud-amd64");
  }

  @Test
  void amd64GuestHasItsOwnNameKernelAndArguments() throws Exception {

    Result result = image("--arch", "amd64", "--package", "redis-server");

    assertThat(result.exit()).as(result.err()).isZero();
    Properties properties = properties("linux-redis-server-amd64");
    assertThat(properties).containsEntry("kernel-version", "6.12.1-cloud-amd64");
    assertThat(properties.getProperty("append"))
        .contains("mitigations=off randomize_kstack_offset=off ia32_emulation=false")
        .contains("reboot=acpi")
        .doesNotContain("sbi");
    assertThat(machine.callsOf("make")).last().asString().contains("FOR=amd64");
  }

  @Test
  void serviceLeavesOutWhatItDoesNotUseUnlessAnotherPackageMightNeedIt() throws Exception {
    Path files = guest("linux-postgresql").resolve("initramfs.cpio");

    image("--package", "postgresql");
    assertThat(Files.readAllLines(files))
        .contains("./usr/include/libicu76.h")
        .doesNotContain("./usr/include/perl-base.h");

    image("--package", "postgresql", "--package", "redis-server");
    assertThat(Files.readAllLines(files)).contains("./usr/include/perl-base.h");
  }

  @Test
  void namedPackagesStayWholeAndOthersKeepTheirHeaders() throws Exception {
    Result result = image("--package", "redis-server", "--package", "e2fsprogs");

    assertThat(result.err()).contains("dependencies come without manuals");
    assertThat(Files.readAllLines(guest("linux-redis-server").resolve("initramfs.cpio")))
        .contains("./usr/share/doc/redis-server", "./usr/sbin/debugfs", "./usr/include/busybox.h")
        .doesNotContain("./usr/share/doc/busybox");
  }

  @Test
  void propertiesDescribeBootAndPackages() throws Exception {
    image("--package", "redis-server", "--memory=512");
    Properties properties = properties("linux-redis-server");
    assertThat(properties)
        .containsEntry("kernel", "Image")
        .containsEntry("initrd", "initramfs.cpio")
        .containsEntry("memory-mib", "512")
        .containsEntry("service", "redis")
        .containsEntry("package.redis-server", "5:8.0-3")
        .containsEntry("package.linux-image-6.12.1-riscv64", "6.12.1-1");
    assertThat(properties.getProperty("append"))
        .startsWith("console=ttyS0 ")
        .endsWith(" vmft.service=redis");
  }

  /** In a tmpfs, the kernel would drop the last files. */
  @Test
  void tightMemoryGetsRamfsAndTooLittleIsRefused() throws Exception {
    Map<String, String> large = new HashMap<>(environment());
    large.put("INITRAMFS_MIB", "85");

    assertThat(machine.vmftWith(large, "image", "linux", "--memory=320").exit()).isZero();
    assertThat(properties("linux").getProperty("append")).endsWith(" rootfstype=ramfs");
    assertThat(machine.vmftWith(large, "image", "linux").exit()).isZero();
    assertThat(properties("linux").getProperty("append")).doesNotContain("ramfs");
    assertThat(machine.vmftWith(large, "image", "linux", "--memory=244").err())
        .contains("244 MiB are too little for these packages; use --memory 257 or more");
  }

  /** de3c8ab0 accepted three times the size of fewer files, and 64 MiB. */
  @Test
  void leastMemoryOfEarlierReleaseStillGivesAGuest() throws Exception {
    Map<String, String> small = new HashMap<>(environment());
    small.put("INITRAMFS_MIB", "13");

    Result result =
        machine.vmftWith(small, "image", "linux", "--memory=96", "--package=redis-server");

    assertThat(result.err()).contains("without manuals, translations and headers", "gets 108");
    assertThat(properties("linux-redis-server")).containsEntry("memory-mib", "108");
    assertThat(Files.readAllLines(guest("linux-redis-server").resolve("initramfs.cpio")))
        .contains("./usr/bin/busybox")
        .doesNotContain("./usr/share/doc/redis-server", "./usr/include");
  }

  @Test
  void leavesSystemAptUntouched() throws Exception {
    image();
    assertThat(machine.callsOf("apt-get"))
        .filteredOn(call -> !call.contains("indextargets"))
        .isNotEmpty()
        .allSatisfy(call ->
            assertThat(call)
                .contains("APT::Architecture=riscv64")
                .contains("Dir::Etc::SourceParts=/dev/null")
                .contains("Dir::State::Lists=" + folder.resolve("home/.cache/vmft/linux")));
    assertThat(Files.readString(folder.resolve("home/.cache/vmft/linux/sources.list")))
        .isEqualToIgnoringNewLines(
            Stream.of(
                    "http://mirror.example/debian trixie",
                    "http://mirror.example/debian trixie-updates",
                    "http://deb.debian.org/debian-security trixie-security")
                .map(
                    "deb [arch=riscv64 signed-by=%s] %%s main".formatted(folder.resolve("keyring"))
                        ::formatted)
                .collect(Collectors.joining("\n")));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "", // no package lists
        "Debian|Debian|mirror+file:/etc/apt/mirrors/debian.list", // Debian's images for clouds
        "Ubuntu|Ubuntu|http://mirror.example/ubuntu/"
      })
  void publicMirrorHelpsWhereAptHasNone(String target) throws Exception {
    Map<String, String> environment = new HashMap<>(environment());
    environment.put("APT_TARGET", target);
    assertThat(machine.vmftWith(environment, "image", "linux").exit()).isZero();
    assertThat(Files.readString(folder.resolve("home/.cache/vmft/linux/sources.list")))
        .contains(" http://deb.debian.org/debian trixie main");
  }

  @Test
  void missingSecurityArchiveIsMentionedOnce() throws Exception {
    Map<String, String> environment = new HashMap<>(environment());
    environment.put("APT_HAS_NO_SECURITY", "yes");
    Result result = machine.vmftWith(environment, "image", "linux");
    assertThat(result.exit()).isZero();
    assertThat(result.err())
        .containsOnlyOnce("lacks Debian's security updates: cannot reach http://deb.debian.org");
  }

  @Test
  void packageListsAreUpdatedEachDay() throws Exception {
    image();
    assertThat(image("--name", "two").err()).doesNotContain("downloading the package lists");
    Files.setLastModifiedTime(
        folder.resolve("home/.cache/vmft/linux/updated"),
        FileTime.from(Instant.parse("2026-01-02T12:00:00Z")));
    Map<String, String> offline = offline();
    assertThat(machine.vmftWith(offline, "image", "linux", "--name", "three").err())
        .contains("cannot update the package lists; using those of 2026-01-02");
    assertThat(image("--name", "four").err()).contains("downloading the package lists");
  }

  @Test
  void skipsUnchangedImageUnlessRefreshed() throws Exception {
    image();
    int calls = machine.callsOf("apt-get").size();
    Result again = image();
    assertThat(again.err()).contains("up to date");
    assertThat(again.out().strip()).isEqualTo(guest("linux").toString());
    assertThat(machine.callsOf("apt-get")).hasSize(calls);

    assertThat(image("--refresh").err())
        .contains("downloading the package lists")
        .contains("packing");
  }

  @Test
  void rebuildsAfterChangedSourceOptionOrDamage() throws Exception {
    image();
    Files.writeString(machine.clone.resolve("guest-images/linux/profile"), "export PS1='> '\n");
    assertThat(image().err()).contains("packing");
    assertThat(image("--service", "httpd").err()).contains("packing");
    Files.writeString(guest("linux").resolve("Image"), "damaged");
    assertThat(image("--service", "httpd").err()).contains("packing");
    assertThat(image("--service", "httpd").err()).contains("up to date");
  }

  @Test
  void concurrentRequestsBuildOnce() throws Exception {
    Launch one = machine.start(environment(), "image", "linux");
    Launch other = machine.start(environment(), "image", "linux");
    assertThat(List.of(one.result().exit(), other.result().exit())).containsOnly(0);
    assertThat(machine.callsOf("cpio")).hasSize(1);
  }

  @Test
  void updatesPackageListsWhenFilesAreGone() throws Exception {
    image();
    Files.createFile(folder.resolve("home/mirror/has-moved-on"));
    Result result = image("--name", "other");
    assertThat(result.exit()).isZero();
    assertThat(result.err()).contains("downloading the package lists");
  }

  @Test
  void namesProvidersOfVirtualPackage() throws Exception {
    Result result = image("--package", "any-server");
    assertThat(result.exit()).isEqualTo(3);
    assertThat(lastLine(result))
        .endsWith("any-server is a virtual package; choose one of: apache2 nginx");
  }

  @Test
  void namesPackageThatDoesNotExist() throws Exception {
    Result result = image("--package", "redis-server", "--package", "no-such-package");
    assertThat(result.exit()).isEqualTo(3);
    assertThat(lastLine(result))
        .contains("no riscv64 package named no-such-package;", "packages.debian.org/trixie/");
    assertThat(guest("linux-redis-server")).doesNotExist();
    assertThat(folder.resolve("home/.cache/vmft/linux")).isDirectoryNotContaining("glob:**/work.*");
  }

  @Test
  void namesUnreachableMirror() throws Exception {
    Result result = machine.vmftWith(offline(), "image", "linux");
    assertThat(result.exit()).isEqualTo(3);
    assertThat(lastLine(result)).contains("http://mirror.example/debian", "online?");
  }

  @Test
  void rejectsKernelThatIsNotFlatImage() throws Exception {
    Map<String, String> environment = new HashMap<>(environment());
    environment.put("KERNEL_MAGIC", "gzip");
    Result result = machine.vmftWith(environment, "image", "linux");
    assertThat(result.exit()).isEqualTo(3);
    assertThat(lastLine(result)).contains("is not a flat RISC-V image");
    assertThat(guest("linux")).doesNotExist();
  }

  @Test
  void demoBuildsItsGuestFirst() throws Exception {
    machine.withAllTools("25.0.1").tool("make", MAKE);
    Result result = machine.vmftWith(environment(), "demo", "linux");
    assertThat(result.exit()).isZero();
    assertThat(result.err()).containsPattern("linux-redis-server-(amd64|riscv64): ");
    assertThat(machine.calls()).last().asString().endsWith("vmft.cli.Main demo linux");
    assertThat(machine.vmftWith(environment(), "demo", "linux").err()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"soak", "bench --quick DISK", "bench linux", "demo linux-disk"})
  void commandsBuildTheLinuxGuestTheyNeed(String command) throws Exception {
    machine.withAllTools("25.0.1").tool("make", MAKE).tool("mke2fs", "");
    Result result = machine.vmftWith(environment(), command.split(" "));
    assertThat(result.exit()).isZero();
    assertThat(result.err()).containsPattern("linux(-amd64|-riscv64)?: ");
    assertThat(machine.calls()).last().asString().endsWith("vmft.cli.Main " + command);
  }

  @Test
  void benchBuildsOnlyTheGuestsOfItsArchitectures() throws Exception {
    machine.withAllTools("25.0.1").tool("make", MAKE).tool("x86_64-linux-gnu-gcc", "");
    for (String name : List.of("linux-bench-redis", "linux-bench-redis-amd64")) {
      Files.createDirectories(guest(name));
      Files.writeString(guest(name).resolve("guest.properties"), "inputs=older");
    }
    String riscv64 = "using the existing linux-bench-redis\n";
    String amd64 = "using the existing linux-bench-redis-amd64\n";

    assertThat(benchOffline("")).contains(riscv64).doesNotContain(amd64);
    assertThat(benchOffline("--arch amd64")).contains(amd64).doesNotContain(riscv64);
    assertThat(benchOffline("--arch=riscv64,amd64")).contains(riscv64, amd64);
  }

  private String benchOffline(String options) throws Exception {
    return machine.vmftWith(offline(), ("bench SERVICES --only redis " + options).split(" ")).err();
  }

  @Test
  void benchBuildsNoGuestForWrongOptions() throws Exception {
    machine.withAllTools("25.0.1").tool("make", MAKE).tool("mke2fs", "");
    Map<String, String> refusing = new HashMap<>(environment());
    refusing.put("JAVA_EXIT", "2");
    Result result = machine.vmftWith(refusing, "bench", "VOLUME", "--only=redis");
    assertThat(result.exit()).isEqualTo(2);
    assertThat(result.err()).doesNotContain("linux: ");
  }

  @Test
  void explicitGuestIsNotBuilt() throws Exception {
    machine.withAllTools("25.0.1").tool("make", MAKE);
    assertThat(machine.vmftWith(environment(), "soak", "--guest=mine").err())
        .doesNotContain("linux: ");
  }

  @Test
  void offlineDemoUsesExistingGuestOrFails() throws Exception {
    machine.withAllTools("25.0.1").tool("make", MAKE);
    Result without = machine.vmftWith(offline(), "demo", "linux", "--arch=riscv64");
    assertThat(without.exit()).isEqualTo(3);
    assertThat(lastLine(without)).contains("online?");

    Files.createDirectories(guest("linux-redis-server-riscv64"));
    Files.writeString(
        guest("linux-redis-server-riscv64").resolve("guest.properties"), "inputs=older");
    Result with = machine.vmftWith(offline(), "demo", "linux", "--arch=riscv64");
    assertThat(with.exit()).isZero();
    assertThat(lastLine(with)).contains("using the existing linux-redis-server");
  }

  @ParameterizedTest
  @ValueSource(strings = {"backups", "hosts", "damage"})
  void soakTestsWithPgbenchNeedTheGuestWithPostgresql(String soak) throws Exception {
    machine.withAllTools("25.0.1").tool("make", MAKE);
    Files.createDirectories(guest("linux-postgresql"));
    Files.writeString(guest("linux-postgresql").resolve("guest.properties"), "inputs=older");

    assertThat(machine.vmftWith(offline(), "soak", soak).err())
        .contains("using the existing linux-postgresql");
  }

  @Test
  void offlineTestsRunWithoutLinuxGuest() throws Exception {
    withToolsOfTests();
    Result result = machine.vmftWith(offline(), "test", "--slow");
    assertThat(result.exit()).isZero();
    assertThat(result.err()).contains("online?", "the tests that need one will be skipped");
    assertThat(machine.callsOf("mvn")).last().asString().endsWith("verify");
  }

  @Test
  void ciFailsWithoutLinuxGuest() throws Exception {
    withToolsOfTests();
    Map<String, String> environment = new HashMap<>(offline());
    environment.put("CI", "true");
    Result result = machine.vmftWith(environment, "test", "--slow");
    assertThat(result.exit()).isEqualTo(3);
    assertThat(lastLine(result)).contains("CI cannot run the Linux tests");
    assertThat(machine.callsOf("mvn")).isEmpty();
  }

  private void withToolsOfTests() throws IOException {
    machine.withAllTools("25.0.1").tool("make", MAKE).withTestReport("PairTest", "");
    for (String tool :
        List.of(
            "passt",
            "mke2fs",
            "nbdinfo",
            "nbdkit",
            "qemu-io",
            "fio",
            "wirefilter",
            "dtc",
            "chromedriver",
            "gdb-multiarch",
            "sqfstar",
            "skopeo",
            "umoci",
            "restic",
            "busybox",
            "fakeroot",
            "mosquitto_sub",
            "mmdebstrap",
            "systemd-nspawn",
            "promtool",
            "qemu-system-x86_64",
            "docker-registry",
            "ssh",
            "python3",
            "ip",
            "initdb")) {
      machine.tool(tool, "");
    }
  }

  @Test
  void packageSelectsItsService() throws Exception {
    assertThat(image("--package", "redis-server").err()).contains("runs redis on port 6379");
    assertThat(image("--package", "busybox-static").err()).contains("starts no service");
  }

  @Test
  void debianIsConfiguredInTheGuestAndBootsFromItsDisk() throws Exception {
    withToolsOfDebian("0");
    Result result = machine.vmftWith(environment(), "image", "debian", "--package=redis-server");

    assertThat(result.err()).contains("configure the packages", "debian: ", "4 packages");
    assertThat(result.exit()).isZero();
    assertThat(guest("debian")).isDirectoryContaining("glob:**/disk.img");
    assertThat(properties("debian"))
        .containsEntry("disk", "disk.img")
        .containsEntry("package.redis-server", "5:8.0-3");
    assertThat(properties("debian").getProperty("append")).endsWith(" root=/dev/vda");
    assertThat(folder.resolve("home/.cache/vmft/linux"))
        .isDirectoryNotContaining("glob:**/unpacked-*");
    assertThat(folder.resolve("home/debian.sources"))
        .content()
        .contains(
            "URIs: http://deb.debian.org/debian\nSuites: trixie trixie-updates\n",
            "URIs: http://deb.debian.org/debian-security\nSuites: trixie-security\n");
  }

  @Test
  void debianForAmd64HasItsOwnNameAndKernel() throws Exception {
    withToolsOfDebian("0");

    Result result = machine.vmftWith(environment(), "image", "debian", "--arch=amd64");

    assertThat(result.exit()).as(result.err()).isZero();
    assertThat(properties("debian-amd64"))
        .containsEntry("disk", "disk.img")
        .containsEntry("understands", "address,address6,balloon,pci")
        .containsEntry("kernel-version", "6.12.1-cloud-amd64");
    assertThat(guest("debian-amd64").resolve("initramfs.cpio")).content().contains("/grub.awk");
    assertThat(machine.callsOf("fakeroot")).singleElement().asString().contains("unpack amd64 ");
  }

  @Test
  void interruptedDebianContinuesWithTheUnpackedDisk() throws Exception {
    withToolsOfDebian("1");
    Result failed = machine.vmftWith(environment(), "image", "debian");
    assertThat(failed.exit()).isEqualTo(3);
    assertThat(lastLine(failed)).contains("cannot configure the packages");

    withToolsOfDebian("0");
    assertThat(machine.vmftWith(environment(), "image", "debian").exit()).isZero();
    assertThat(machine.callsOf("fakeroot")).hasSize(1);
  }

  @Test
  void diskInUseIsNotReplaced() throws Exception {
    withToolsOfDebian("0");
    machine.vmftWith(environment(), "image", "debian");
    Path disk = guest("debian").resolve("disk.img");
    Files.setLastModifiedTime(disk, FileTime.from(Instant.now().plusSeconds(60)));

    Result result = machine.vmftWith(environment(), "image", "debian", "--refresh");

    assertThat(result.exit()).isEqualTo(2);
    assertThat(result.err()).contains("debian has been in use").hasLineCount(1);
    assertThat(machine.vmftWith(environment(), "image", "debian").err()).contains("up to date");
  }

  /**
   * @param exit of the script that configures the packages in the guest
   */
  private void withToolsOfDebian(String exit) throws IOException {
    machine.withAllTools("25.0.1").tool("make", MAKE).tool("mke2fs", "");
    machine.tool("fakeroot", "echo >\"$3\"; cp \"$5/etc/apt/sources.list.d/debian.sources\" ~");
    Files.writeString(
        folder.resolve("jdk/bin/java"),
        "#!/bin/sh\necho 'vmft: ended with %s after 9.1 s'\n".formatted(exit));
  }

  @Test
  void imageWithoutArgumentsPrintsUsage() throws Exception {
    Result result = machine.vmftWith(environment(), "image");
    assertThat(result.exit()).isEqualTo(2);
    assertThat(result.err())
        .contains("Usage: ./vmft image linux", "--package")
        .containsPattern("nginx +TCP port 80");
  }

  @Test
  void explainsNeedsWithoutApt() throws Exception {
    machine.without("apt-get", "dpkg-deb");
    Result result = image();
    assertThat(result.exit()).isEqualTo(3);
    assertThat(result.err()).contains("has no apt-get", "apt-get and dpkg-deb");
  }

  @Test
  void refusesNameOfBareMetalGuest() throws Exception {
    Files.createDirectories(guest("kv"));
    Result result = image("--name", "kv");
    assertThat(result.exit()).isEqualTo(2);
    assertThat(result.err()).contains("guest-images/build/kv is not a Linux guest").hasLineCount(1);
  }

  @ParameterizedTest
  @CsvSource({
    "minix, unknown image type 'minix'",
    "linux --package, --package needs a value",
    "linux redis, unknown option 'redis'",
    "linux --package Redis;x, is not a Debian package name",
    "linux --name ../up, is not a valid guest name",
    "linux --memory 12, --memory must be between 96 and 4096 MiB",
    "linux --service ftp, unknown service 'ftp'; available: none counter httpd",
    "linux --service redis, service redis needs --package redis-server",
    "linux --arch arm64, --arch must be riscv64 or amd64",
    "debian --arch arm64, --arch must be riscv64 or amd64",
    "linux --size 8G, unknown option '--size' of 'image linux'",
    "debian --service redis, unknown option '--service' of 'image debian'",
    "debian --size 100M, --size must be between 1G and 999G",
    "debian --ssh-key pom.xml, --ssh-key needs a public key",
  })
  void explainsWrongUseInOneLine(String options, String message) throws Exception {
    String[] words = ("image " + options).split(" ");
    Result result = machine.vmftWith(environment(), words);
    assertThat(result.exit()).isEqualTo(2);
    assertThat(result.err()).contains(message).hasLineCount(1);
    assertThat(machine.callsOf("apt-get")).isEmpty();
  }

  private Result image(String... options) throws IOException, InterruptedException {
    String[] words = new String[options.length + 2];
    words[0] = "image";
    words[1] = "linux";
    System.arraycopy(options, 0, words, 2, options.length);
    return machine.vmftWith(environment(), words);
  }

  private Map<String, String> environment() {
    return Map.of(
        "VMFT_DEBIAN_KEYRING", folder.resolve("keyring").toString(), "VMFT_ARCH", "riscv64");
  }

  private Map<String, String> offline() {
    Map<String, String> environment = new HashMap<>(environment());
    environment.put("APT_IS_OFFLINE", "yes");
    return environment;
  }

  private Path guest(String name) {
    return machine.clone.resolve("guest-images/build").resolve(name);
  }

  private Properties properties(String name) throws IOException {
    Properties properties = new Properties();
    try (var reader = Files.newBufferedReader(guest(name).resolve("guest.properties"))) {
      properties.load(reader);
    }
    return properties;
  }

  private static String lastLine(Result result) {
    return result.err().lines().reduce((first, last) -> last).orElse("");
  }
}
