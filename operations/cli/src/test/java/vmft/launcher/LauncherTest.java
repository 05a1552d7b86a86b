package vmft.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.launcher.FakeMachine.Launch;
import vmft.launcher.FakeMachine.Result;

@Tag("slow")
class LauncherTest {
  /** Installs the build tools, and downloads Unicorn. */
  private static final String APT_THAT_INSTALLS =
      """
      here=$(dirname "$0")
      case $* in
        *" install "*) for tool in cc make riscv64-unknown-elf-gcc; do cp "$here/apt-works" "$here/$tool"; done ;;
        *" download "*) touch libunicorn2t64.deb ;;
        indextargets*) echo 'Debian|Debian|http://mirror.example/debian/' ;;
      esac
      """;

  private static final String DPKG_THAT_UNPACKS_UNICORN =
      """
      [ "$1" = -x ] || { echo amd64; exit; }
      mkdir -p "$3/usr/lib/x86_64-linux-gnu" "$3/usr/include/unicorn"
      touch "$3/usr/lib/x86_64-linux-gnu/libunicorn.so.2"
      printf '#define UC_API_MAJOR 2\\n#define UC_API_MINOR 1\\n#define UC_API_PATCH 5\\n' \
        > "$3/usr/include/unicorn/unicorn.h"
      """;

  @TempDir private Path folder;
  private FakeMachine machine;

  @BeforeEach
  void createBareMachine() throws IOException {
    machine = new FakeMachine(folder);
  }

  @Test
  void listsWhatToInstallWithoutApt() throws Exception {
    Result result = machine.vmft("demo");
    assertThat(result.exit()).isEqualTo(3);
    assertThat(result.err())
        .contains("has no apt-get")
        .contains("Maven", "make", "riscv64-unknown-elf-gcc", "C compiler")
        .doesNotContain("Unicorn 2");
  }

  @Test
  void printsInstallCommandWithoutRoot() throws Exception {
    machine.withAllTools("25.0.1").without("cc").tool("apt-get", "").withUser(1000);
    Result result = machine.vmft("demo");
    assertThat(result.exit()).isEqualTo(3);
    assertThat(result.err())
        .contains("sudo sh -c \"apt-get update && apt-get install -y")
        .contains("gcc");
    assertThat(machine.callsOf("apt-get")).isEmpty();
  }

  @Test
  void javaMaySayWhyItCannotStartUnderALimitOfAddresses() throws Exception {
    machine.withAllTools("25.0.1");
    assertThat(machine.bash("ulimit -v 2000000; ./vmft run hello").exit()).isZero();
    assertThat(machine.callsOf("java")).last().asString().doesNotContain("-XX:-DisplayVMOutput");
    assertThat(machine.bash("ulimit -d 204800; ./vmft run hello").err())
        .contains("'ulimit -d' allows 200 MiB");
    assertThat(machine.bash("ulimit -n 40; ./vmft run hello").err())
        .contains("'ulimit -n' allows 40 open files");
    assertThat(machine.bash("ulimit -v 2000000; ./vmft doctor").out())
        .contains("'ulimit -v' allows 2000000 KiB");
  }

  @Test
  void usesPasswordlessSudoOnly() throws Exception {
    machine.withAllTools("25.0.1").without("cc");
    machine.withUser(1000).tool("sudo", "exit 1").tool("apt-get", "");
    assertThat(machine.vmft("demo").exit()).isEqualTo(3);
    assertThat(machine.callsOf("apt-get")).isEmpty();

    machine.tool("sudo", "[ \"$2\" = true ] || { echo 'E: no network'; exit 7; }");
    Result result = machine.vmft("demo");
    assertThat(result.exit()).isEqualTo(3);
    assertThat(result.err()).contains("apt-get update failed").contains("E: no network");
  }

  @Test
  void helpOfACommandInstallsNoneOfItsClients() throws Exception {
    machine.withAllTools("25.0.1").tool("apt-get", "");
    assertThat(machine.vmft("soak", "applications", "--help").exit()).isZero();
    assertThat(machine.callsOf("apt-get")).isEmpty();
  }

  @Test
  void publishingNeedsNoFurtherProgram() throws Exception {
    machine.withAllTools("25.0.1").tool("apt-get", "");
    assertThat(machine.vmft("switch", "--publish=8080:80").exit()).isZero();
    assertThat(machine.vmft("up", "kv", "--publish", "80:80").exit()).isZero();
    assertThat(machine.vmft("host").exit()).isZero();
    assertThat(machine.callsOf("apt-get")).isEmpty();
  }

  @Test
  void installsBuildsAndRunsOnBareMachine() throws Exception {
    machine
        .withAllTools("25.0.1")
        .tool("apt-works", FakeMachine.MAVEN_THAT_BUILDS + FakeMachine.MAKE_THAT_BUILDS);
    machine.without("riscv64-unknown-elf-gcc", "cc").withoutUnicorn();
    machine.tool("apt-get", APT_THAT_INSTALLS);

    Result result = machine.vmft("demo");

    assertThat(result.err()).contains("RISC-V cross compiler", "built");
    assertThat(result.exit()).isZero();
    assertThat(machine.callsOf("apt-get"))
        .anySatisfy(call ->
            assertThat(call)
                .contains("install -y", "gcc-riscv64-unknown-elf", " gcc")
                .doesNotContain("jdk", " make "));
  }

  @Test
  void installsUnicornOnlyForCommandsThatUseIt() throws Exception {
    machine.withAllTools("25.0.1").withoutUnicorn();
    machine.tool("apt-works", FakeMachine.MAKE_THAT_BUILDS);
    machine.tool("apt-get", APT_THAT_INSTALLS).tool("dpkg", DPKG_THAT_UNPACKS_UNICORN);
    assertThat(machine.vmft("run", "hello").exit()).isZero();
    assertThat(machine.callsOf("apt-get")).isEmpty();
    assertThat(machine.callsOf("make")).allMatch(call -> call.endsWith("guest-images"));

    Result result = machine.vmft("run", "hello", "--engine", "unicorn");

    assertThat(result.err()).contains("downloading Unicorn", "built");
    assertThat(result.exit()).isZero();
    assertThat(machine.vmft("run", "hello", "--engine=unicorn").err()).isEmpty();
  }

  @Test
  void replacesUnsupportedUnicorn() throws Exception {
    machine.tool("apt-get", APT_THAT_INSTALLS).tool("dpkg", DPKG_THAT_UNPACKS_UNICORN);
    machine.withAllTools("25.0.1").withUnicorn(2, 1, 3);
    assertThat(machine.vmft("count-check").err()).contains("downloading Unicorn");
    machine.withUnicorn(2, 2, 0);
    assertThat(machine.vmft("count-check").err()).contains("downloading Unicorn");
    assertThat(Files.readString(machine.unicorn().resolve("usr/include/unicorn/unicorn.h")))
        .contains("PATCH 5");
  }

  @Test
  void refusesUnsupportedUnicornOfUser() throws Exception {
    machine.withAllTools("25.0.1").tool("apt-get", APT_THAT_INSTALLS);
    Map<String, String> environment = Map.of("VMFT_UNICORN", folder.resolve("mine").toString());
    Result result = machine.vmftWith(environment, "run", "--engine=unicorn");
    assertThat(result.exit()).isEqualTo(3);
    assertThat(result.err()).contains("VMFT_UNICORN=").contains("2.1.4 or later");
  }

  @Test
  void ignoresOldJdk() throws Exception {
    machine.withAllTools("11.0.2");
    Result result = machine.vmft("doctor");
    assertThat(result.out()).doesNotContain("11.0.2");
  }

  @Test
  void runsFreshBuildWithoutMaven() throws Exception {
    machine.withAllTools("25.0.1");
    assertThat(machine.vmft("demo").err()).contains("built");
    assertThat(machine.vmft("demo", "--kill", "backup").err()).isEmpty();
    assertThat(machine.callsOf("mvn")).hasSize(1);
    assertThat(machine.callsOf("java"))
        .last()
        .asString()
        .endsWith("vmft.cli.Main demo --kill backup");
  }

  @Test
  void commandRunsInTheFolderOfItsUserAlsoAfterABuild() throws Exception {
    machine.withAllTools("25.0.1");
    Result result = machine.bash("mkdir ../mine && cd ../mine && ../clone/vmft replay my.trace");
    assertThat(result.err()).contains("built");
    assertThat(result.out()).isEqualTo(folder.resolve("mine") + "\n");
  }

  @Test
  void rebuildsAfterEditedAddedOrRemovedSource() throws Exception {
    machine.withAllTools("25.0.1").vmft("demo");
    Path main = machine.clone.resolve("demo/src/main/java/Main.java");
    Path added = main.resolveSibling("Added.java");

    Files.setLastModifiedTime(main, FileTime.from(Instant.now().plusSeconds(5)));
    assertThat(machine.vmft("demo").err()).contains("built");
    Files.setLastModifiedTime(main, FileTime.from(Instant.EPOCH));
    Files.createFile(added);
    Files.setLastModifiedTime(added, FileTime.from(Instant.EPOCH));
    assertThat(machine.vmft("demo").err()).contains("built");
    Files.delete(added);
    assertThat(machine.vmft("demo").err()).contains("built");
    assertThat(machine.vmft("demo").err()).isEmpty();
  }

  @Test
  void rebuildsCleanedModule() throws Exception {
    machine.withAllTools("25.0.1").vmft("demo");
    Files.delete(machine.clone.resolve("guest-images/build/SHA256SUMS"));
    assertThat(machine.vmft("demo").err()).contains("building guests").doesNotContain("Java");
    assertThat(machine.vmft("demo").err()).isEmpty();
  }

  @Test
  void changedGuestNeedsOnlyMake() throws Exception {
    Path guest = machine.clone.resolve("guest-images/mine/mine.c");
    machine.withAllTools("25.0.1").vmft("run", "mine");
    int makes = machine.callsOf("make").size();
    Files.createDirectories(guest.getParent());
    Files.createFile(guest);

    assertThat(machine.vmft("run", "mine").err()).contains("building guests").contains("built");

    assertThat(machine.callsOf("make")).hasSize(makes + 1);
    assertThat(machine.callsOf("make")).last().asString().endsWith("guest-images");
    assertThat(machine.callsOf("mvn")).hasSize(1);
  }

  @Test
  void guestThatDoesNotCompileStopsNoOtherCommand() throws Exception {
    Path built = Files.createDirectories(machine.clone.resolve("guest-images/build"));
    Files.createFile(built.resolve("mine.elf"));
    String make =
        """
        case " $* " in
          *" -n "*) echo 'echo "  LD      build/mine.elf"' ;;
          *) echo 'mine/mine.c:7:3: error: expected ;' && exit 2 ;;
        esac
        """;
    Result first = machine.withAllTools("25.0.1").tool("make", make).vmft("ps");
    assertThat(first.exit()).as(first.err()).isZero();
    assertThat(first.err()).contains("do not compile: mine;");
    assertThat(built.resolve("mine.elf")).doesNotExist();
    assertThat(built.resolve("mine.error")).content().startsWith("mine/mine.c:7:3: error");
    assertThat(machine.vmft("ps").err()).isEmpty();
    assertThat(machine.vmft("test").err()).contains("the build failed");

    machine.tool("make", FakeMachine.MAKE_THAT_BUILDS);
    Files.createFile(machine.clone.resolve("guest-images/repaired.c"));
    assertThat(machine.vmft("ps").exit()).isZero();
    assertThat(built.resolve("mine.error")).doesNotExist();
  }

  @Test
  void explainsUnwritableHome() throws Exception {
    machine.withAllTools("25.0.1").withoutUnicorn().tool("apt-get", "");
    Result result = machine.vmftWith(Map.of("HOME", "/proc/nowhere"), "count-check");
    assertThat(result.exit()).isEqualTo(3);
    assertThat(result.err())
        .contains("cannot write to /proc/nowhere/.cache/vmft", "Set HOME")
        .hasLineCount(1);
  }

  @Test
  void createsAotCacheOncePerJdk() throws Exception {
    machine.withAllTools("25.0.1");
    assertThat(machine.vmft("demo").err()).contains("preparing faster starts");
    assertThat(machine.vmft("demo").err()).isEmpty();
    assertThat(machine.callsOf("java")).last().asString().contains("/vmft-25.0.1.aot");
    Result withAnotherJdk = machine.withJdk("26.0.2").vmft("demo");
    assertThat(withAnotherJdk.err()).contains("preparing faster starts");
    assertThat(withAnotherJdk.exit()).isZero();
  }

  @Test
  void movedCloneGetsNewAotCache() throws Exception {
    machine.withAllTools("25.0.1").vmft("demo");
    Path moved = machine.clone.resolveSibling("moved");
    Files.move(machine.clone, moved);
    Files.createSymbolicLink(machine.clone, moved);

    assertThat(machine.vmft("demo").err()).contains("built");
    assertThat(machine.callsOf("java"))
        .last()
        .asString()
        .contains("/moved/checks/lab/target/vmft-");
    assertThat(machine.vmft("demo").err()).isEmpty();
  }

  @Test
  void ignoresEditedTests() throws Exception {
    machine.withAllTools("25.0.1").vmft("demo");
    Files.createDirectories(machine.clone.resolve("demo/src/test/java"));
    Files.createFile(machine.clone.resolve("demo/src/test/java/MainTest.java"));
    assertThat(machine.vmft("demo").err()).isEmpty();
  }

  @Test
  void brokenBuildShowsErrorsAndIsRetried() throws Exception {
    machine.withAllTools("25.0.1");
    machine.tool(
        "mvn", "echo '[INFO] noise'; echo '[ERROR] Main.java:[3,1] no such thing'; exit 1");
    Result result = machine.vmft("demo");
    assertThat(result.exit()).isEqualTo(1);
    assertThat(result.err())
        .contains("Main.java:[3,1] no such thing")
        .contains("full log: " + machine.clone.resolve("target/build.log"))
        .doesNotContain("noise");
    assertThat(machine.withAllTools("25.0.1").vmft("demo").exit()).isZero();
  }

  @Test
  void commandsForDevelopersAlsoWorkBehindTheWordDev() throws Exception {
    machine.withAllTools("25.0.1");
    assertThat(machine.vmft("dev", "fuzz", "--seed", "1").exit()).isZero();
    assertThat(machine.callsOf("java")).last().asString().endsWith("vmft.cli.Main fuzz --seed 1");
    assertThat(machine.vmft("dev", "--help").exit()).isZero();
    assertThat(machine.callsOf("java")).last().asString().endsWith("vmft.cli.Main dev --help");
  }

  @Test
  void concurrentLaunchesBuildOnce() throws Exception {
    machine.withAllTools("25.0.1");
    Launch one = machine.start(Map.of(), "demo");
    Launch other = machine.start(Map.of(), "demo");
    assertThat(one.result().exit()).isZero();
    assertThat(other.result().exit()).isZero();
    assertThat(machine.callsOf("mvn")).hasSize(1);
  }

  @Test
  void passesExitCodeOn() throws Exception {
    machine.withAllTools("25.0.1");
    assertThat(machine.vmftWith(Map.of("JAVA_EXIT", "5"), "replay").exit()).isEqualTo(5);
  }

  @Test
  void refusesOldMavenBeforeItInstallsAnything() throws Exception {
    machine.withAllTools("25.0.1").without("cc").tool("apt-get", "");
    Path libraries = Files.createDirectory(folder.resolve("lib"));
    Path core = Files.createFile(libraries.resolve("maven-core-3.9.11.jar"));
    Result result = machine.vmft("demo");
    assertThat(result.exit()).isEqualTo(3);
    assertThat(result.err()).contains("Maven 3.10 or later", "maven.apache.org").hasLineCount(1);
    assertThat(machine.callsOf("apt-get")).isEmpty();

    Files.move(core, libraries.resolve("maven-core-3.10.0.jar"));
    assertThat(machine.tool("cc", "").vmft("demo").exit()).isZero();
  }

  @Test
  void asksDebiansMavenForItsVersion() throws Exception {
    Files.createFile(Files.createDirectory(folder.resolve("lib")).resolve("maven-core-3.x.jar"));
    assertThat(machine.tool("mvn", "echo Apache Maven 3.8.7").vmft("doctor").out())
        .containsPattern("missing +maven");
    assertThat(machine.tool("mvn", "echo Apache Maven 3.10.3").vmft("doctor").out())
        .containsPattern("ok +maven");
  }

  @Test
  void passesOverAnOldJdk() throws Exception {
    Result result = machine.withAllTools("21.0.2").vmft("doctor");
    assertThat(result.out()).contains("jdk").doesNotContain("21.0.2");
  }

  @Test
  void silencesWarningsAboutLibraries() throws Exception {
    machine.withAllTools("25").vmft("demo");
    assertThat(machine.callsOf("java"))
        .last()
        .asString()
        .contains("--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow");
  }

  /** Many servers mount /tmp with noexec. */
  @Test
  void librariesUnpackNativeCodeOutsideOfTmp() throws Exception {
    machine.withAllTools("25.0.1").vmft("tas");
    Path temporary = machine.unicorn().resolveSibling("tmp");
    assertThat(temporary).isDirectory();
    assertThat(machine.callsOf("java"))
        .last()
        .asString()
        .contains(" -Djava.io.tmpdir=" + temporary + " ");
  }

  @Test
  void programWithASystemServiceIsUnpackedWithoutRoot() throws Exception {
    machine.withAllTools("25.0.1").withUser(1000).tool("apt-get", "");
    machine.tool(
        "dpkg",
        """
        mkdir -p "$3"/usr/{bin,lib/x86_64-linux-gnu}
        echo 'echo "$1 with $LD_LIBRARY_PATH"' >"$3/usr/bin/docker-registry"
        chmod +x "$3/usr/bin/docker-registry"
        """);
    String script =
        """
        for part in say needs unicorn unpack; do source tools/launcher/$part.sh; done
        ensure docker-registry && docker-registry serve
        """;

    assertThat(machine.bash(script).out())
        .matches("serve with .*/.cache/vmft/tools/docker-registry/.*/x86_64-linux-gnu\n");
    assertThat(machine.bash(script).err()).isEmpty();
    assertThat(machine.callsOf("apt-get"))
        .filteredOn(call -> call.contains(" install "))
        .singleElement()
        .asString()
        .contains("--download-only");
  }

  @Test
  void packageHasItsOwnJavaAndBuildsNothing() throws Exception {
    machine.withJdk("25.0.1").copyIntoClone("tools/package/launcher");
    machine.bash(
        """
        rm tools/launcher/build.sh
        mkdir -p java/lib
        touch version
        cp -r ../jdk runtime
        cp tools/package/launcher vmft
        """);

    assertThat(machine.vmft("up", "kv").err()).contains("preparing faster starts").hasLineCount(1);
    assertThat(machine.vmft("up", "kv")).isEqualTo(new Result(0, machine.clone + "\n", ""));

    assertThat(machine.calls())
        .allMatch(call -> call.startsWith("java ") || call.startsWith("id "));
    assertThat(machine.callsOf("java")).last().asString().endsWith("vmft.cli.Main up kv");
    assertThat(machine.vmft("test").err()).contains("in a clone of the repository");
    assertThat(machine.vmft("image", "symbols").err()).contains("usage: vmft image symbols");
  }

  @Test
  void helpNeitherBuildsNorInstalls() throws Exception {
    Result result = machine.vmft("--help");
    assertThat(result.exit()).isZero();
    assertThat(result.out()).contains("./vmft COMMAND", "demo");
    assertThat(result.out().lines()).hasSizeLessThan(24);
    assertThat(machine.vmft("help", "--all").out()).contains("  test  ", "  doctor  ");
    assertThat(machine.vmft().exit()).isEqualTo(2);
  }

  @Test
  void doctorExplainsWithoutInstalling() throws Exception {
    machine.tool("apt-get", "").tool("mvn", "echo Apache Maven 3.10.3");
    Result result = machine.vmft("doctor");
    assertThat(result.exit()).isEqualTo(3);
    assertThat(result.out())
        .containsPattern("ok +maven +Apache Maven 3.10.3")
        .containsPattern("missing +riscv .*sudo apt-get install gcc-riscv64-unknown-elf");
    assertThat(machine.callsOf("apt-get")).isEmpty();
  }

  /** The child that shows progress is killed when a step ends. It must not run the exit trap. */
  @Test
  void shortStepKeepsTemporaryFiles() throws Exception {
    Result result =
        machine.bash(
            """
            source tools/launcher/say.sh
            work=$(mktemp -d)
            remove_at_exit "$work"
            for i in {1..50}; do run_logged "$work/log" true; done
            [[ -d $work ]] && echo "$work"
            """);
    assertThat(result.out()).isNotBlank();
    assertThat(Path.of(result.out().strip())).doesNotExist();
  }
}
