package vmft.launcher;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Runs the launcher in a temporary clone, with a PATH that has only the tools of the base system
 * and fake ones from the test. Records the calls of fake tools. Installs and downloads nothing.
 */
final class FakeMachine {
  private static final List<String> BASE_TOOLS =
      List.of(
          "bash",
          "sh",
          "env",
          "readlink",
          "dirname",
          "sed",
          "grep",
          "find",
          "sort",
          "cmp",
          "getent",
          "cut",
          "date",
          "mkdir",
          "mktemp",
          "rm",
          "mv",
          "sync",
          "cp",
          "cat",
          "head",
          "tail",
          "tr",
          "xargs",
          "paste",
          "flock",
          "timeout",
          "sleep",
          "touch",
          "chmod",
          "basename",
          "install",
          "ln",
          "tar",
          "wc",
          "du",
          "dd",
          "sha256sum",
          "stat",
          "awk");

  /** Creates the files that the launcher expects after a build. */
  static final String MAVEN_THAT_BUILDS =
      """
      cd "$VMFT_HOME"
      mkdir -p checks/lab/target/lib
      touch checks/lab/target/vmft-lab-1.jar checks/lab/target/lib/library.jar
      """;

  static final String MAKE_THAT_BUILDS =
      """
      cd "$VMFT_HOME"
      mkdir -p hypervisor/target/native guest-images/build
      touch hypervisor/target/native/libvmft.so guest-images/build/SHA256SUMS
      """;

  private static final String JAVA_THAT_ARCHIVES =
      """
      for option; do
        case $option in
          -XX:AOTCache=*.new) echo >"${option#*=}" ;;
        esac
      done
      """;

  /** Links to the base tools, shared by all tests. */
  private static final Path BASE = Path.of("target/base-tools").toAbsolutePath();

  private final Path root;
  private final Path bin;
  private final Path calls;
  final Path clone;

  FakeMachine(Path root) throws IOException {
    this.root = root;
    this.bin = Files.createDirectories(root.resolve("bin"));
    this.calls = Files.createFile(root.resolve("calls"));
    this.clone = Files.createDirectories(root.resolve("clone"));
    Files.createDirectories(BASE);
    for (String tool : BASE_TOOLS) {
      try {
        Files.createSymbolicLink(BASE.resolve(tool), realPathOf(tool));
      } catch (FileAlreadyExistsException e) {
        // by another test
      }
    }
    copyLauncher();
    write(clone.resolve("pom.xml"), "<project/>");
    write(clone.resolve("demo/src/main/java/Main.java"), "class Main {}");
    write(clone.resolve("hypervisor/src/main/native/shim.c"), "");
    write(clone.resolve("guest-images/Makefile"), "");
    tool("id", "echo 0");
  }

  /** Puts a command on the PATH. It records its arguments and runs the script. */
  FakeMachine tool(String name, String script) throws IOException {
    script(bin.resolve(name), script);
    return this;
  }

  /** Maven reports two tests: one that has passed, and {@code boots} with this XML element. */
  FakeMachine withTestReport(String testClass, String outcome) throws IOException {
    return tool(
        "mvn",
        MAVEN_THAT_BUILDS
            + """
            echo noise
            mkdir -p demo/target/surefire-reports
            cat >demo/target/surefire-reports/TEST-a.xml <<'XML'
              <testcase name="boots" classname="vmft.%1$s" time="0.1">
                %2$s
              </testcase>
              <testcase name="halts" classname="vmft.%1$s" time="0.1"/>
            XML
            touch -d '1 minute' demo/target/surefire-reports/TEST-a.xml
            """
                .formatted(testClass, outcome));
  }

  FakeMachine withUser(int uid) throws IOException {
    return tool("id", "echo " + uid);
  }

  /** Everything that a build needs. */
  FakeMachine withAllTools(String jdkVersion) throws IOException {
    for (String name : List.of("cc", "riscv64-unknown-elf-gcc", "shellcheck", "pyflakes3")) {
      tool(name, "");
    }
    tool("make", MAKE_THAT_BUILDS);
    tool("mvn", MAVEN_THAT_BUILDS);
    return withJdk(jdkVersion).withUnicorn(2, 1, 4);
  }

  /** A JDK whose java command reports how it was started, and prints in which folder. */
  FakeMachine withJdk(String version) throws IOException {
    write(root.resolve("jdk/release"), "JAVA_VERSION=\"" + version + "\"\n");
    script(root.resolve("jdk/bin/javac"), "");
    script(root.resolve("jdk/bin/java"), JAVA_THAT_ARCHIVES + "pwd\nexit ${JAVA_EXIT-0}");
    return this;
  }

  FakeMachine withUnicorn(int major, int minor, int patch) throws IOException {
    write(unicorn().resolve("usr/lib/x86_64-linux-gnu/libunicorn.so.2"), "");
    write(
        unicorn().resolve("usr/include/unicorn/unicorn.h"),
        "#define UC_API_MAJOR %s\n#define UC_API_MINOR %s\n#define UC_API_PATCH %s\n"
            .formatted(major, minor, patch));
    return this;
  }

  FakeMachine without(String... tools) throws IOException {
    for (String name : tools) {
      Files.delete(bin.resolve(name));
    }
    return this;
  }

  FakeMachine withoutUnicorn() throws IOException {
    Files.delete(unicorn().resolve("usr/include/unicorn/unicorn.h"));
    return this;
  }

  Path unicorn() {
    return root.resolve("home/.cache/vmft/unicorn");
  }

  /** All calls of fake tools so far, one per line. */
  List<String> calls() throws IOException {
    return Files.readAllLines(calls);
  }

  List<String> callsOf(String tool) throws IOException {
    return calls().stream().filter(call -> call.startsWith(tool + " ")).toList();
  }

  Result vmft(String... arguments) throws IOException, InterruptedException {
    return start(Map.of(), arguments).result();
  }

  Result vmftWith(Map<String, String> environment, String... arguments)
      throws IOException, InterruptedException {
    return start(environment, arguments).result();
  }

  Launch start(Map<String, String> environment, String... arguments) throws IOException {
    List<String> command = new ArrayList<>(List.of(clone.resolve("vmft").toString()));
    command.addAll(Arrays.asList(arguments));
    return start(environment, command);
  }

  /** Runs a script in the clone. */
  Result bash(String script) throws IOException, InterruptedException {
    return start(Map.of(), List.of(BASE.resolve("bash").toString(), "-c", script)).result();
  }

  private Launch start(Map<String, String> environment, List<String> command) throws IOException {
    Path out = Files.createTempFile(root, "out", "");
    Path err = Files.createTempFile(root, "err", "");
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(clone.toFile())
            .redirectOutput(out.toFile())
            .redirectError(err.toFile());
    builder.environment().clear();
    builder.environment().put("PATH", bin + ":" + BASE);
    builder.environment().put("HOME", root.resolve("home").toString());
    builder.environment().put("JAVA_HOME", root.resolve("jdk").toString());
    builder.environment().putAll(environment);
    return new Launch(builder.start(), out, err);
  }

  record Result(int exit, String out, String err) {}

  record Launch(Process process, Path out, Path err) {
    Result result() throws IOException, InterruptedException {
      if (!process.waitFor(60, TimeUnit.SECONDS)) {
        process.destroyForcibly();
        throw new AssertionError("the launcher hangs; its stderr: " + Files.readString(err));
      }
      return new Result(process.exitValue(), Files.readString(out), Files.readString(err));
    }
  }

  private void copyLauncher() throws IOException {
    copyIntoClone("vmft");
    copyIntoClone("operations/cli/src/main/resources/vmft/cli/help.txt");
    copyIntoClone("operations/cli/src/main/resources/vmft/cli/help-all.txt");
    copyIntoClone("tools/launcher");
  }

  /** Copies a file or folder of this repository. */
  FakeMachine copyIntoClone(String name) throws IOException {
    Path repository = Path.of("../..").toAbsolutePath().normalize();
    try (Stream<Path> files = Files.walk(repository.resolve(name))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        Path copy = clone.resolve(repository.relativize(file).toString());
        Files.createDirectories(copy.getParent());
        Files.copy(file, copy, StandardCopyOption.COPY_ATTRIBUTES);
      }
    }
    return this;
  }

  private void script(Path file, String body) throws IOException {
    String note = "echo \"${0##*/} $*\" >> '" + calls + "'\n";
    executable(file, "#!/usr/bin/env bash\n" + note + body + "\n");
  }

  /** Replaces the file by rename, because a shell may be reading it. */
  private static void executable(Path file, String text) throws IOException {
    Path partial = file.resolveSibling(file.getFileName() + ".new");
    write(partial, text);
    Files.setPosixFilePermissions(partial, PosixFilePermissions.fromString("rwxr-xr-x"));
    Files.move(partial, file, StandardCopyOption.REPLACE_EXISTING);
  }

  private static void write(Path file, String text) throws IOException {
    Files.createDirectories(file.getParent());
    Files.writeString(file, text, UTF_8);
  }

  private static Path realPathOf(String tool) {
    return Stream.of("/usr/bin", "/bin")
        .map(folder -> Path.of(folder, tool))
        .filter(Files::isExecutable)
        .findFirst()
        .orElseThrow(() -> new AssertionError(tool + " is missing; every base system has it"));
  }
}
