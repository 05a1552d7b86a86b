package vmft.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.model.JApiClass;
import japicmp.model.JApiCompatibility;
import japicmp.model.JApiCompatibilityChange;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Lets japicmp compare the library with its sources at the commit that {@code api-baseline} marks.
 */
class ApiCompatibilityTest {
  private static final Path SOURCES = Path.of("src/main/java/vmft/api");

  @TempDir private Path folder;

  @Test
  void libraryIsCompatibleWithItsBaseline() throws Exception {
    assumeTrue(
        Files.exists(Path.of("../.git")), "the baseline is in the history, and this is no clone");
    // A shallow clone yields its oldest commit.
    String commit = git("log", "-1", "--format=%H", "--", "api-baseline").strip();
    assumeTrue(!commit.isEmpty(), "no commit has api-baseline");
    Map<String, String> baseline = new TreeMap<>();
    for (String file : git("ls-tree", "--name-only", commit, SOURCES + "/").lines().toList()) {
      baseline.put(Path.of(file).getFileName().toString(), git("show", commit + ":./" + file));
    }
    assertThat(baseline).containsKey("VirtualMachine.java");
    assertThat(breaks(baseline, present())).as("changes since %s", commit).isEmpty();
  }

  @Test
  void guardFindsWhatBreaksProgramsAndAllowsAdditions() throws Exception {
    Map<String, String> changed = present();
    changed.compute(
        "VirtualMachine.java", (file, text) -> text.replace("void powerOff();", "void pause();"));
    changed.compute(
        "Device.java",
        (file, text) ->
            text.replace("byte[] save();", "byte[] save(); void tick(); default void idle() {}"));
    changed.compute("Stop.java", (file, text) -> text.replace("  IDLE,", "  PAUSED,"));
    assertThat(breaks(present(), changed))
        .containsExactlyInAnyOrder(
            "vmft.api.VirtualMachine.powerOff: METHOD_REMOVED",
            "vmft.api.Device.tick: METHOD_ADDED_TO_INTERFACE",
            "vmft.api.Stop.IDLE: FIELD_REMOVED");
  }

  private static Map<String, String> present() throws IOException {
    Map<String, String> sources = new TreeMap<>();
    try (Stream<Path> files = Files.list(SOURCES)) {
      for (Path file : files.toList()) {
        sources.put(file.getFileName().toString(), Files.readString(file));
      }
    }
    return sources;
  }

  private List<String> breaks(Map<String, String> before, Map<String, String> after)
      throws IOException {
    List<String> breaks = new ArrayList<>();
    JarArchiveComparator japicmp = new JarArchiveComparator(new JarArchiveComparatorOptions());
    for (JApiClass type : japicmp.compare(jar(before, "before"), jar(after, "after"))) {
      Map<JApiCompatibility, String> parts = new LinkedHashMap<>();
      parts.put(type, "");
      parts.put(type.getSuperclass(), " superclass");
      type.getInterfaces().forEach(each -> parts.put(each, " " + each.getFullyQualifiedName()));
      type.getConstructors().forEach(each -> parts.put(each, " constructor"));
      type.getMethods().forEach(each -> parts.put(each, "." + each.getName()));
      type.getFields().forEach(each -> parts.put(each, "." + each.getName()));
      String name = type.getFullyQualifiedName();
      parts.forEach(
          (part, label) ->
              part.getCompatibilityChanges().stream()
                  .filter(change -> !isAllowed(name, change))
                  .forEach(change -> breaks.add(name + label + ": " + change.getType())));
    }
    return breaks;
  }

  /** Programs implement only {@link Device}, so other interfaces may grow. */
  private static boolean isAllowed(String type, JApiCompatibilityChange change) {
    return switch (change.getType()) {
      case METHOD_NEW_DEFAULT -> true;
      case METHOD_ADDED_TO_INTERFACE, METHOD_ABSTRACT_ADDED_IN_IMPLEMENTED_INTERFACE ->
          !type.equals(Device.class.getName());
      default -> change.isBinaryCompatible() && change.isSourceCompatible();
    };
  }

  private JApiCmpArchive jar(Map<String, String> sources, String name) throws IOException {
    Path classes = Files.createDirectory(folder.resolve(name));
    List<String> arguments =
        new ArrayList<>(
            List.of("-proc:none", "--release", "17", "-cp", "" + classes, "-d", "" + classes));
    for (Map.Entry<String, String> source : sources.entrySet()) {
      arguments.add("" + Files.writeString(classes.resolve(source.getKey()), source.getValue()));
    }
    run("javac", arguments.toArray(String[]::new));
    Path jar = folder.resolve(name + ".jar");
    run("jar", "cf", "" + jar, "-C", "" + classes, "vmft");
    return new JApiCmpArchive(jar.toFile(), name);
  }

  private static void run(String tool, String... arguments) {
    assertThat(ToolProvider.findFirst(tool).orElseThrow().run(System.out, System.err, arguments))
        .as(tool)
        .isZero();
  }

  private static String git(String... arguments) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of("git"));
    command.addAll(List.of(arguments));
    Process git = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(git.getInputStream().readAllBytes(), UTF_8);
    assertThat(git.waitFor()).as("%s: %s", command, output).isZero();
    return output;
  }
}
