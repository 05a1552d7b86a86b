package vmft.core;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The host's processor. It executes the instructions of amd64 guests, so reports name it. */
public final class Processor {
  private static final String NAME = read();

  private Processor() {}

  /** Returns the processor's name, family and model, such as "AMD EPYC (family 25, model 1)". */
  public static String name() {
    return NAME;
  }

  private static String read() {
    try (Stream<String> lines =
        Files.lines(Path.of("/proc/cpuinfo"), StandardCharsets.ISO_8859_1)) {
      return describe(lines.takeWhile(line -> !line.isEmpty()).toList());
    } catch (IOException | UncheckedIOException e) {
      return describe(List.of());
    }
  }

  /**
   * @param lines of one processor in /proc/cpuinfo
   */
  static String describe(List<String> lines) {
    Map<String, String> fields = new HashMap<>();
    for (String line : lines) {
      String[] parts = line.split(":", 2);
      fields.put(parts[0].strip(), parts[parts.length - 1].strip());
    }
    return fields.containsKey("cpu family")
        ? "%s (family %s, model %s)"
            .formatted(fields.get("model name"), fields.get("cpu family"), fields.get("model"))
        : System.getProperty("os.arch");
  }
}
