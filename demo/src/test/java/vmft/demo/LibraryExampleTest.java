package vmft.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.api.VirtualMachine;
import vmft.core.Version;
import vmft.setup.GuestFolder;

/**
 * Builds {@code examples/library} as a user would, and compares it with docs/reference/LIBRARY.md.
 */
@Tag("slow")
class LibraryExampleTest {
  private static final Path CLONE = Path.of("..").toAbsolutePath().normalize();
  private static final Path EXAMPLE = CLONE.resolve("examples/library");
  private static final Path SOURCES = Path.of("src/test/java/example");

  @TempDir private Path folder;

  @Test
  void guideShowsRealExamplesAndEachIsShort() throws IOException {
    List<String> examples = new ArrayList<>();
    for (Path file : list(EXAMPLE.resolve(SOURCES))) {
      assertThat(Files.readAllLines(file)).as("%s", file).hasSizeLessThan(30);
      examples.add(Files.readString(file).replaceAll("(?m)^(package|import) .*\n+", ""));
    }
    assertThat(blocks("java")).isNotEmpty().isSubsetOf(examples);
    assertThat(Files.readString(EXAMPLE.resolve("pom.xml")))
        .containsIgnoringWhitespaces(blocks("xml").get(0));
  }

  private static List<String> blocks(String language) throws IOException {
    return Pattern.compile("(?s)```" + language + "\n(.*?)```")
        .matcher(Files.readString(CLONE.resolve("docs/reference/LIBRARY.md")))
        .results()
        .map(block -> block.group(1))
        .toList();
  }

  @Test
  void examplesPassOutsideTheCloneWithoutAnySettings() throws Exception {
    Path project = folder.resolve("project");
    Files.createDirectories(project.resolve(SOURCES));
    Files.copy(EXAMPLE.resolve("pom.xml"), project.resolve("pom.xml"));
    for (Path file : list(EXAMPLE.resolve(SOURCES))) {
      Files.copy(file, project.resolve(SOURCES).resolve(file.getFileName()));
    }
    Path guests = CLONE.resolve("guest-images/build");
    boolean hasLinux = GuestFolder.isOne(guests.resolve("linux-redis-server-riscv64"));
    Path log = folder.resolve("log");
    ProcessBuilder maven =
        new ProcessBuilder(
                "mvn",
                "-B",
                "test",
                "-Dmaven.repo.local=" + repository(),
                "-Dguests=" + guests,
                "-Dlinux=linux-redis-server-riscv64",
                hasLinux ? "-Dtest=*Test" : "-Dtest=!LinuxTest")
            .directory(project.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    maven.environment().keySet().removeIf(name -> name.startsWith("VMFT_"));
    maven.environment().put("JAVA_HOME", System.getProperty("java.home"));
    maven.environment().merge("MAVEN_OPTS", " -XX:TieredStopAtLevel=1", String::concat);
    Process process = maven.start();
    try {
      assertThat(process.waitFor(5, TimeUnit.MINUTES)).as("Maven has ended").isTrue();
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
    assertThat(Files.readString(log))
        .contains(
            "BUILD SUCCESS",
            "Tests run: %d, Failures: 0, Errors: 0, Skipped: 0".formatted(hasLinux ? 4 : 3))
        .doesNotContain("SLF4J");
    assumeTrue(hasLinux, "no guest linux-redis-server; see ./vmft image linux");
  }

  /**
   * A Maven repository with vmft as it was just built. Links lead to the user's other artifacts.
   */
  private Path repository() throws Exception {
    Path repository = Files.createDirectory(folder.resolve("repository"));
    String usual = System.getProperty("user.home") + "/.m2/repository";
    for (Path group : list(Path.of(System.getProperty("localRepository", usual)))) {
      if (!group.endsWith("vmft")) {
        Files.createSymbolicLink(repository.resolve(group.getFileName()), group);
      }
    }
    install(repository, "vmft-parent", CLONE, null);
    install(repository, "vmft-core", CLONE.resolve("common/core"), Version.class);
    install(repository, "vmft-hypervisor", CLONE.resolve("hypervisor"), VirtualMachine.class);
    return repository;
  }

  /**
   * @param member a class in the artifact's jar; null if it has none
   */
  private static void install(Path repository, String artifact, Path module, Class<?> member)
      throws Exception {
    Matcher version =
        Pattern.compile("<version>(.*?)</version>")
            .matcher(Files.readString(CLONE.resolve("pom.xml")));
    assertThat(version.find()).isTrue();
    Path place =
        Files.createDirectories(repository.resolve(Path.of("vmft", artifact, version.group(1))));
    String name = artifact + "-" + version.group(1);
    Files.copy(module.resolve("pom.xml"), place.resolve(name + ".pom"));
    if (member == null) {
      return;
    }
    Path built = Path.of(member.getProtectionDomain().getCodeSource().getLocation().toURI());
    Path jar = place.resolve(name + ".jar");
    if (Files.isDirectory(built)) { // a run of single tests makes no jars
      ToolProvider tool = ToolProvider.findFirst("jar").orElseThrow();
      assertThat(tool.run(System.out, System.err, "c0f", "" + jar, "-C", "" + built, ".")).isZero();
    } else {
      Files.copy(built, jar);
    }
  }

  private static List<Path> list(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.toList();
    }
  }
}
