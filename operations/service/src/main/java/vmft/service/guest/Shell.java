package vmft.service.guest;

import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Writes lines for the guest's shell. Every value is quoted. */
final class Shell {
  private Shell() {}

  static String variable(String name, Object value) {
    return name + "=" + quoted(value) + "\n";
  }

  static String call(String function, Object... arguments) {
    return function
        + Stream.of(arguments).map(it -> " " + quoted(it)).collect(Collectors.joining());
  }

  /** Returns a shell function that ends at the first call that fails. */
  static String function(String name, Stream<String> calls) {
    return Stream.concat(calls, Stream.of("true"))
        .collect(Collectors.joining(" &&\n  ", name + "() {\n  ", "\n}\n"));
  }

  private static String quoted(Object value) {
    return "'" + value.toString().replace("'", "'\\''") + "'";
  }
}
