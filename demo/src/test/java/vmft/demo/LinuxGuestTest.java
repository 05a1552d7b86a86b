package vmft.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.setup.Guests;
import vmft.testing.Wait;

/** Debian's kernel with test programs in user mode. */
@Tag("end-to-end")
class LinuxGuestTest {
  private static final Path GUEST = Guests.resolve("linux-redis-server-riscv64");

  @TempDir private Path folder;
  private final Properties properties = new Properties();

  @BeforeEach
  void readProperties() throws Exception {
    Path file = GUEST.resolve("guest.properties");
    assumeTrue(Files.exists(file), "no guest " + GUEST + "; see ./vmft image linux");
    try (var reader = Files.newBufferedReader(file)) {
      properties.load(reader);
    }
  }

  @Test
  @Tag("campaign")
  void rewrittenCodeIsNeverStaleAndReplaysWithTheSameCounters() throws Exception {
    Path trace = folder.resolve("linux.trace");
    String arguments = argumentsToRun("jit 60; counters 200; jit 60");

    String out = vmft("run", GUEST.toString(), "--append", arguments, "--trace", trace.toString());

    assertThat(out.lines())
        .contains("vmft: init", "counters: cycle counts", "counters: instret counts")
        .contains("jit: 540 rewrites, 0 stale")
        .anyMatch(line -> line.startsWith("vmft: ended with 0 after "));
    vmft("replay", trace.toString());
  }

  @Test
  void hostGetsBackWhatTheGuestFreesAndTheRunReplays() throws Exception {
    String trace = folder.resolve("linux.trace").toString();
    String arguments =
        argumentsToRun(
            "dd if=/dev/zero of=/var/lib/data bs=1M count=200; rm /var/lib/data; sleep 600");
    try (UserCommand run =
        UserCommand.start(
            folder,
            Map.of(),
            "run",
            GUEST.toString(),
            "--memory=512",
            "--append",
            arguments,
            "--trace",
            trace)) {
      Wait.until("the guest fills its memory", () -> run.out().contains("200+0 records out"));
      long full = mebibytesOf(run);
      Wait.until("the host gets memory back", () -> mebibytesOf(run) < full - 100);
      run.signal("TERM");
      run.await();
    }
    vmft("replay", trace);
  }

  /** The proportional set size. */
  private static long mebibytesOf(UserCommand command) {
    try {
      String sizes = Files.readString(Path.of("/proc/" + command.handle().pid() + "/smaps_rollup"));
      return Long.parseLong(sizes.replaceFirst("(?s).*?\\nPss: +(\\d+).*", "$1")) >> 10;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** PostgreSQL creates its database there. Linux's own limit is less than half of the memory. */
  @Test
  void rootFileSystemMayFillMostOfTheMemory() throws Exception {
    String arguments = argumentsToRun("dd if=/dev/zero of=/var/lib/data bs=1M count=90");

    assertThat(vmft("run", GUEST.toString(), "--memory=256", "--append", arguments))
        .contains("90+0 records out", "vmft: ended with 0 ");
  }

  @Test
  @Tag("campaign")
  void stockDriversUseAllDevicesAndLeaveTheDiskImageUnchanged() throws Exception {
    byte[] content = new byte[1 << 20];
    new Random(7).nextBytes(content);
    Path disk = Files.write(folder.resolve("disk.img"), content);
    Path trace = folder.resolve("linux.trace");
    String command =
        "md5sum /dev/vda; dd if=/dev/zero of=/dev/vda bs=64k count=2 conv=fsync;"
            + " echo 3 >/proc/sys/vm/drop_caches; md5sum /dev/vda;"
            + " echo random: $(dd if=/dev/hwrng bs=64 count=1 | wc -c)";
    String arguments = argumentsToRun(command).replace("console=ttyS0", "console=hvc0");

    String out =
        vmft(
            "run",
            GUEST.toString(),
            "--disk",
            disk + ",mode=cow",
            "--console-device",
            "virtio",
            "--append",
            arguments,
            "--trace",
            trace.toString());

    String before = md5(content) + "  /dev/vda";
    Arrays.fill(content, 0, 2 * 64 * 1024, (byte) 0);
    assertThat(out.lines()).contains("vmft: init", before, md5(content) + "  /dev/vda");
    assertThat(out.lines()).contains("random: 64");
    assertThat(md5(Files.readAllBytes(disk)) + "  /dev/vda").isEqualTo(before);
    vmft("replay", trace.toString());
  }

  @Test
  @Tag("campaign")
  void eachOfSeveralDisksHasItsOwnMode() throws Exception {
    byte[] content = new byte[1 << 20];
    new Random(7).nextBytes(content);
    Path source = Files.write(folder.resolve("source"), content);
    Path scratch = Files.write(folder.resolve("scratch"), new byte[content.length]);
    Path target = Files.write(folder.resolve("target"), new byte[content.length]);
    Path trace = folder.resolve("linux.trace");
    String command =
        "dd if=/dev/vda of=/dev/vdb bs=64k conv=fsync; dd if=/dev/vdb of=/dev/vdc bs=64k conv=fsync; echo read only: $(cat /sys/block/vd?/ro)";

    String out =
        vmft(
            "run",
            GUEST.toString(),
            "--disk=" + source + ",mode=ro",
            "--add-disk=" + scratch + ",mode=cow",
            "--add-disk=" + target + ",mode=rw",
            "--append",
            argumentsToRun(command),
            "--trace=" + trace);

    assertThat(out.lines()).contains("read only: 1 0 0");
    assertThat(target).hasBinaryContent(content);
    assertThat(scratch).hasBinaryContent(new byte[content.length]);
    vmft("replay", trace.toString());
  }

  @Test
  @Tag("campaign")
  void redisKeepsItsDataOnAVolumeThatIsCreatedAndGrown() throws Exception {
    Path disk = folder.resolve("volume.img");
    String network = " vmft.address=192.168.1.50/24 vmft.gateway=192.168.1.1 vmft.dns=192.168.1.2";
    // The package passwd has chpasswd, and so has busybox.
    String first = "redis-cli set kept 42; ip route; cat /etc/resolv.conf; chpasswd --help";

    resize(disk, 16 << 20);
    String created = runWithVolume(disk, network + " vmft.run=\"" + first + "\"");
    resize(disk, 256 << 20);
    String second = "until redis-cli ping | grep PONG; do :; done; redis-cli --raw get kept";
    String grown = runWithVolume(disk, " vmft.run=\"" + second + "\"");

    assertThat(created)
        .contains("vmft: creating a file system", "unmounting filesystem")
        .contains("default via 192.168.1.1 ", "src 192.168.1.50", "nameserver 192.168.1.2")
        .contains("Usage: chpasswd [options]")
        .doesNotContain("BusyBox");
    assertThat(grown).contains("resized filesystem to 65536").doesNotContain("vmft: creating");
    assertThat(grown.lines()).contains("42");
  }

  @Test
  @Tag("campaign")
  void volumeWithForeignContentStaysAsItIsAndNoServiceStarts() throws Exception {
    byte[] content = new byte[16 << 20];
    content[(1 << 20) - 1] = 1;
    Path disk = Files.write(folder.resolve("volume.img"), content);

    assertThat(runWithVolume(disk, ""))
        .contains("neither blank nor ext4", "vmft: ended with 1 ")
        .doesNotContain("vmft: ready", "Redis");
    assertThat(disk).hasBinaryContent(content);
  }

  private String runWithVolume(Path disk, String arguments) throws Exception {
    String all = properties.getProperty("append") + " vmft.volume=/srv/redis" + arguments;
    return vmft("run", GUEST.toString(), "--disk", disk + ",mode=rw", "--append", all);
  }

  /**
   * The guest's clock starts far ahead, and later lacks the time in which the machine was saved.
   */
  @Test
  void dateFollowsTheHostAfterAStop() throws Exception {
    String name = "clock" + ProcessHandle.current().pid();
    String saved = folder.resolve("saved.vm").toString();
    String arguments =
        argumentsToRun("date -s @4000000000; while sleep 0.2; do date +at=%s=; done");
    Path guest = Files.createSymbolicLink(folder.resolve(name), GUEST.toAbsolutePath());
    try (UserCommand run = UserCommand.start(folder, "run", "" + guest, "--append", arguments)) {
      Wait.until("the date is set back", () -> showsPresentTime(run));
      vmft("suspend", name, saved);
      assertThat(run.await()).isZero();
    }
    Instant stoppedUntil = Instant.now().plusSeconds(3);
    Wait.until("the guest's clock lags", () -> Instant.now().isAfter(stoppedUntil));
    try (UserCommand run = UserCommand.start(folder, "run", "--from", saved)) {
      Wait.until("the date is set forward", () -> showsPresentTime(run));
    }
    Files.delete(guest);
  }

  private static boolean showsPresentTime(UserCommand run) {
    return Pattern.compile("at=(\\d+)=")
        .matcher(run.out())
        .results()
        .anyMatch(it -> Math.abs(Long.parseLong(it.group(1)) - Instant.now().getEpochSecond()) < 2);
  }

  private static void resize(Path disk, long bytes) throws Exception {
    try (RandomAccessFile file = new RandomAccessFile(disk.toFile(), "rw")) {
      file.setLength(bytes);
    }
  }

  private static String md5(byte[] bytes) throws Exception {
    return HexFormat.of().formatHex(MessageDigest.getInstance("MD5").digest(bytes));
  }

  @Test
  void brokenInitramfsMakesTheKernelPanicVisibly() throws Exception {
    Path broken = folder.resolve("initramfs.cpio");
    Files.write(broken, new byte[] {'0', '7', '0', '7', '0', '1', 'x', 'y'});
    try (UserCommand run =
        UserCommand.start(folder, "run", GUEST.toString(), "--initrd", broken.toString())) {
      assertThat(run.await()).isEqualTo(1);
      assertThat(run.out()).contains("Kernel panic - not syncing");
      assertThat(run.err()).contains("The guest is dead: its kernel has panicked: ");
    }
  }

  /** The guest's boot arguments, with a command instead of its service. */
  private String argumentsToRun(String command) {
    String own = properties.getProperty("append").replaceAll(" vmft.service=\\S+", "");
    return own + " vmft.run=\"" + command + "\"";
  }

  /** Runs a command that must succeed; returns its output without carriage returns. */
  private String vmft(String... arguments) throws Exception {
    try (UserCommand command = UserCommand.start(folder, arguments)) {
      assertThat(command.await()).as(command.err() + command.out()).isZero();
      return command.out().replace("\r", "");
    }
  }
}
