package vmft.service;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.List;
import vmft.core.Sha256;

/** Paths and digests, as texts. */
public final class Names {
  private static final int MAX_SHOWN = 400;

  private Names() {}

  /** The steps of a path without {@code .} and {@code ..}, which cannot leave the root. */
  public static List<String> stepsOf(String path) {
    List<String> steps = new ArrayList<>();
    for (String step : path.split("/", -1)) {
      if (step.equals("..") && !steps.isEmpty()) {
        steps.removeLast();
      } else if (!step.isEmpty() && !step.equals(".") && !step.equals("..")) {
        steps.add(step);
      }
    }
    return steps;
  }

  /** 32 hexadecimal digits. */
  public static String digest(String text) {
    return Sha256.of(text.getBytes(UTF_8)).substring(0, 32);
  }

  static String withoutControls(String text) {
    return text.replaceAll("[\\p{Cc}\\p{Cf}]", "?");
  }

  /** A text from an image or a registry, fit for a terminal. */
  public static String printable(String text) {
    String plain = withoutControls(text);
    return plain.length() > MAX_SHOWN ? plain.substring(0, MAX_SHOWN) + "…" : plain;
  }
}
