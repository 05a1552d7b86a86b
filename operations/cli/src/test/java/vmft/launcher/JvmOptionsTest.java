package vmft.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The JVM silently ignores a pattern for its compilers that names no method. */
class JvmOptionsTest {
  private static final Path LAUNCHER = Path.of("../../tools/launcher");

  /** The classes of vmft, its libraries and the JDK, such as {@code java/lang/String}. */
  private static final List<String> CLASSES = new ArrayList<>();

  @BeforeAll
  static void listClasses() throws IOException {
    Path jdk = FileSystems.getFileSystem(URI.create("jrt:/")).getPath("/modules");
    addClasses(jdk.resolve("java.base"));
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      if (entry.endsWith(".jar")) {
        try (ZipFile jar = new ZipFile(entry)) {
          addClasses(jar.stream().map(ZipEntry::getName));
        }
      } else if (Files.isDirectory(Path.of(entry))) {
        addClasses(Path.of(entry));
      }
    }
  }

  private static void addClasses(Path root) throws IOException {
    try (Stream<Path> files = Files.walk(root)) {
      addClasses(files.map(file -> root.relativize(file).toString()));
    }
  }

  private static void addClasses(Stream<String> files) {
    files.filter(it -> it.endsWith(".class")).forEach(it -> CLASSES.add(it.replace(".class", "")));
  }

  @Test
  void eachDirectiveNamesAMethod() throws IOException {
    assertAllExist("compilers.json", "\"[+-]?([^\".]+)\\.([^\"]+)\"");
  }

  @Test
  void eachCompileCommandNamesAMethod() throws IOException {
    assertAllExist("jvm.options", ",([^,\\s]+)::([^,\\s]+)");
  }

  @Test
  void outdatedPatternsAreNoticed() {
    assertThat(exists("vmft/cli/Ma*", "commandLine*")).isTrue();
    assertThat(exists("vmft/cli/Main", "commandLin")).isFalse();
    assertThat(exists("vmft/gone/*", "*")).isFalse();
  }

  /**
   * @param syntax of a pattern in that file; its groups are the class and the method
   */
  private static void assertAllExist(String file, String syntax) throws IOException {
    String text = Files.readString(LAUNCHER.resolve(file)).replaceAll("(?m)^ *(//|#).*", "");
    assertThat(Pattern.compile(syntax).matcher(text).results())
        .isNotEmpty()
        .filteredOn(it -> !exists(it.group(1).replace('.', '/'), it.group(2)))
        .map(it -> it.group())
        .as("patterns in %s that name no method", file)
        .isEmpty();
  }

  private static boolean exists(String type, String method) {
    return CLASSES.stream()
        .filter(name -> matches(type, name))
        .anyMatch(name -> method.equals("*") || hasMethod(name, method));
  }

  private static boolean hasMethod(String type, String method) {
    try {
      ClassLoader loader = JvmOptionsTest.class.getClassLoader();
      return Arrays.stream(
              Class.forName(type.replace('/', '.'), false, loader).getDeclaredMethods())
          .anyMatch(it -> matches(method, it.getName()));
    } catch (ClassNotFoundException e) {
      throw new AssertionError(e);
    }
  }

  private static boolean matches(String pattern, String name) {
    return pattern.endsWith("*")
        ? name.startsWith(pattern.substring(0, pattern.length() - 1))
        : name.equals(pattern);
  }
}
