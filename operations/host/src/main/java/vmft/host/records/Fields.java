package vmft.host.records;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import vmft.channel.HostAndPort;

/** A record's text at the arbiter: a word, then {@code ;name=value} for each field. */
public record Fields(String word, Map<String, String> values) {

  private static final Pattern NUMBER = Pattern.compile("\\d{1,18}");

  static Fields of(String word) {
    return new Fields(word, new LinkedHashMap<>());
  }

  /** Takes any text, because any host can write it. */
  static Fields parse(String text) {
    char[] printable = text.toCharArray();
    for (int i = 0; i < printable.length; i++) {
      printable[i] = printable[i] < ' ' || printable[i] == 0x7f ? '?' : printable[i];
    }
    String[] parts = new String(printable).split(";", -1);
    Fields fields = of(parts[0]);
    for (int i = 1; i < parts.length; i++) {
      int end = parts[i].indexOf('=');
      if (end >= 0) {
        fields.put(parts[i].substring(0, end), parts[i].substring(end + 1));
      }
    }
    return fields;
  }

  /** Leaves an empty value out. */
  Fields put(String name, Object value) {
    if (!value.toString().isEmpty()) {
      values.put(name, value.toString());
    }
    return this;
  }

  /** Makes a value of any text. Of a long one, it keeps the beginning and the end. */
  static String shortened(String text, int length) {
    String plain = text.replace(';', ',').replaceAll("[^ -~]", "?");
    int half = (length - "...".length()) / 2;
    return plain.length() <= length
        ? plain
        : plain.substring(0, half) + "..." + plain.substring(plain.length() - half);
  }

  String get(String name) {
    return values.getOrDefault(name, "");
  }

  /** Returns a field as a number, or 0 if it is none. */
  long number(String name) {
    return NUMBER.matcher(get(name)).matches() ? Long.parseLong(get(name)) : 0;
  }

  boolean flag(String name) {
    return get(name).equals("true");
  }

  public static Optional<HostAndPort> address(String text) {
    try {
      return Optional.of(HostAndPort.parse(text));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder(word);
    values.forEach((name, value) -> text.append(';').append(name).append('=').append(value));
    return text.toString();
  }
}
