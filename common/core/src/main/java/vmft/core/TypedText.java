package vmft.core;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/**
 * The arguments and variables of this process. Java decodes them with the encoding of the locale,
 * and silently replaces the bytes that do not fit. Messages show no value, which may be a secret.
 */
public final class TypedText {
  /** The user's {@code LC_ALL}, if {@code tools/launcher/java.sh} has replaced it. */
  private static final String TYPED_LOCALE = "VMFT_TYPED_LC_ALL";

  private static final char REPLACEMENT = 0xfffd;

  private TypedText() {}

  /** The variables as the user has set them. */
  public static Map<String, String> environment() {
    Map<String, String> environment = new HashMap<>(System.getenv());
    String locale = environment.remove(TYPED_LOCALE);
    if (locale != null) {
      environment.compute("LC_ALL", (name, replaced) -> locale.isEmpty() ? null : locale);
    }
    return environment;
  }

  /**
   * @throws VmftException if an argument has lost bytes
   */
  public static void requireArguments(String[] arguments) {
    for (int i = 0; i < arguments.length; i++) {
      if (isDamaged(arguments[i], "cmdline")) {
        throw refusal("argument " + (i + 1));
      }
    }
  }

  /**
   * Returns the value, which may also come from a file.
   *
   * @throws VmftException if it is that of this process, and has lost bytes
   */
  public static String requireVariable(String name, String value) {
    if (value.equals(System.getenv(name)) && isDamaged(value, "environ")) {
      throw refusal("the variable " + name);
    }
    return value;
  }

  /** The user may have typed the replacement character itself. */
  private static boolean isDamaged(String text, String original) {
    try {
      return text.indexOf(REPLACEMENT) >= 0
          && !Files.readString(Path.of("/proc/self", original), ISO_8859_1)
              .contains(new String(text.getBytes(UTF_8), ISO_8859_1));
    } catch (IOException e) {
      return true;
    }
  }

  private static VmftException refusal(String what) {
    return VmftException.badInput(
        "%s is no text in %s, the encoding of this locale; set LC_ALL to an installed locale with the encoding of your terminal, such as C.UTF-8",
        what, System.getProperty("native.encoding"));
  }
}
