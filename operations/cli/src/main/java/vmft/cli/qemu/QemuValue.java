package vmft.cli.qemu;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import vmft.core.Program;
import vmft.core.VmftException;

/**
 * The value of one of QEMU's options, such as {@code user,id=net0,hostfwd=tcp::8080-:80}. Whoever
 * reads it takes each property that has an effect, or may have none. {@link #finish} refuses the
 * others, because a machine without them would not be the one that was asked for.
 */
final class QemuValue {
  /** Two commas stand for one in a value. */
  private static final Pattern COMMA = Pattern.compile("(?<!,),(?!,)");

  private record Property(String name, String value) {}

  private final String option;
  private final String text;
  private final List<Property> left = new ArrayList<>();

  /**
   * @param first name of the property whose value may come first, without a name
   */
  QemuValue(String option, String text, String first) {
    this.option = option;
    this.text = text;
    for (String part : Arrays.stream(COMMA.split(text)).map(p -> p.replace(",,", ",")).toList()) {
      int equals = part.indexOf('=');
      if (equals >= 0) {
        left.add(new Property(part.substring(0, equals), part.substring(equals + 1)));
      } else {
        boolean isFirst = left.isEmpty() && !first.isEmpty();
        left.add(isFirst ? new Property(first, part) : new Property(part, "on"));
      }
    }
  }

  /** Takes all properties with this name, and returns their values. */
  List<String> takeAll(String name) {
    List<String> values =
        left.stream().filter(part -> part.name.equals(name)).map(Property::value).toList();
    left.removeIf(part -> part.name.equals(name));
    return values;
  }

  /** Takes a property and returns its last value; null if there is none. */
  String take(String name) {
    List<String> values = takeAll(name);
    return values.isEmpty() ? null : values.getLast();
  }

  /** Takes a property that the option needs. */
  String takeNeeded(String name) {
    String value = take(name);
    if (value == null) {
      throw VmftException.badInput("%s %s: expected %s=...", option, text, name);
    }
    return value;
  }

  /** Takes a switch, which is off by default. */
  boolean takeSwitch(String name) {
    String value = take(name);
    if (value == null || isOff(value)) {
      return false;
    }
    if (!value.matches("on|yes|true|y")) {
      throw unsupported(new Property(name, value));
    }
    return true;
  }

  static boolean isOff(String value) {
    return value.matches("off|no|false|n");
  }

  /** Takes a property that can have only these values here. */
  QemuValue allow(String name, String... values) {
    for (String value : takeAll(name)) {
      if (!List.of(values).contains(value)) {
        throw unsupported(new Property(name, value));
      }
    }
    return this;
  }

  /** Takes properties that change nothing for the guest. */
  QemuValue ignore(String... names) {
    List.of(names).forEach(this::takeAll);
    return this;
  }

  /** The names of the properties that nobody has taken. */
  List<String> names() {
    return left.stream().map(Property::name).distinct().toList();
  }

  /**
   * @throws VmftException if a property is left
   */
  void finish() {
    if (!left.isEmpty()) {
      throw unsupported(left.get(0));
    }
  }

  private VmftException unsupported(Property property) {
    boolean whole = text.equals(property.value);
    return unsupported(option + " " + (whole ? text : property.name + "=" + property.value));
  }

  static VmftException unsupported(String what) {
    return VmftException.badInput(
        "QEMU's option '" + what + Program.named("' is not supported; see ./vmft qemu --help"));
  }

  /** The whole value, as the user typed it. */
  @Override
  public String toString() {
    return text;
  }
}
