package vmft.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares the public declarations of the library with the file {@code api-baseline}. */
class ApiCompatibilityTest {
  private static final Path SOURCES = Path.of("src/main/java/vmft/api");

  @Test
  void libraryKeepsEveryDeclarationOfItsBaseline() throws Exception {
    List<String> lost = new ArrayList<>(baseline());
    lost.removeAll(declarations());
    assertThat(lost).as("changed or removed, which breaks programs").isEmpty();
  }

  @Test
  void baselineGuardsEveryDeclaration() throws Exception {
    List<String> added = declarations();
    added.removeAll(baseline());
    assertThat(added)
        .withFailMessage("add to hypervisor/api-baseline:%n%s", String.join("\n", added))
        .isEmpty();
  }

  /** Programs implement only {@link Device}, so other interfaces may grow. */
  @Test
  void devicesOfProgramsNeedNoFurtherMethod() {
    assertThat(Device.class.isSealed()).isFalse();
    assertThat(Device.class.getMethods())
        .filteredOn(method -> Modifier.isAbstract(method.getModifiers()))
        .extracting(Method::getName)
        .containsExactlyInAnyOrder("read", "write", "save", "restore");
  }

  private static List<String> baseline() throws IOException {
    return Files.readAllLines(Path.of("api-baseline")).stream()
        .filter(line -> !line.isBlank() && !line.startsWith("#"))
        .toList();
  }

  private static List<String> declarations() throws IOException, ClassNotFoundException {
    List<String> lines = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(SOURCES, "[A-Z]*.java")) {
      for (Path file : files) {
        String name = file.getFileName().toString().replace(".java", "");
        describe(Class.forName("vmft.api." + name), lines);
      }
    }
    lines.replaceAll(line -> line.replaceAll("\\b(vmft\\.api|java\\.lang)\\.", ""));
    return lines;
  }

  private static void describe(Class<?> type, List<String> lines) {
    if (!Modifier.isPublic(type.getModifiers())) {
      return;
    }
    lines.add(type.toGenericString());
    Stream.concat(
            Stream.ofNullable(type.getGenericSuperclass()), Stream.of(type.getGenericInterfaces()))
        .map(Type::getTypeName)
        .forEach(parent -> lines.add(type.getName() + " extends " + parent));
    lines.addAll(visible(type.getDeclaredFields(), Field::toGenericString));
    lines.addAll(visible(type.getDeclaredConstructors(), Constructor::toGenericString));
    lines.addAll(visible(type.getDeclaredMethods(), Method::toGenericString));
    for (Class<?> nested : type.getDeclaredClasses()) {
      describe(nested, lines);
    }
  }

  private static <M extends Member> List<String> visible(M[] members, Function<M, String> text) {
    return Stream.of(members)
        .filter(member -> (member.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) != 0)
        .filter(member -> !member.isSynthetic())
        .map(text)
        .sorted()
        .toList();
  }
}
