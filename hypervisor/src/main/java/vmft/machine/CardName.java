package vmft.machine;

import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The name that Linux shall give the network card. systemd derives it from the card's place on the
 * PCI bus and from its ACPI description (systemd.net-naming-scheme(7)), so the board arranges
 * those. {@code eth0} needs no place, but the kernel argument {@code net.ifnames=0}.
 */
public record CardName(String text) {
  private static final String NUMBER = "0|[1-9]\\d{0,3}";
  private static final Pattern FORM =
      Pattern.compile(
          "eth0|eno(?<index>%s)|(?:enp(?<bus>%1$s)s(?<device>%1$s)|ens(?<slot>%1$s))(?<function>f0)?"
              .formatted(NUMBER));
  private static final int BUSES = 256;
  private static final int DEVICES = 32;
  private static final int USUAL_DEVICE = 3;

  /** The name that the card has in QEMU's PC. */
  public static final CardName USUAL = new CardName("ens3");

  /**
   * @throws IllegalArgumentException with a message for the user
   */
  public CardName {
    if (!isPossible(text)) {
      throw new IllegalArgumentException(
          "name of the network card: expected one such as ens18, enp1s0, eno1 or eth0, found '%s'"
              .formatted(text));
    }
  }

  /** Whether the board can give a card this name. The host bridge is device 0 of bus 0. */
  public static boolean isPossible(String text) {
    Matcher parts = FORM.matcher(text);
    return parts.matches()
        && !text.startsWith("enp0s0")
        && number(parts, "bus").orElse(0) < BUSES
        && number(parts, "device").orElse(0) < DEVICES;
  }

  private static OptionalInt number(Matcher parts, String group) {
    String digits = parts.matches() ? parts.group(group) : null;
    return digits == null ? OptionalInt.empty() : OptionalInt.of(Integer.parseInt(digits));
  }

  /** Whether it is the name that the kernel gives the card, which then must not be renamed. */
  public boolean isKernels() {
    return text.equals("eth0");
  }

  /** The number of the machine's one PCI bus. */
  public int bus() {
    return number(FORM.matcher(text), "bus").orElse(0);
  }

  /** The card's number on that bus. As in QEMU, that of ens18 has the second name enp0s18. */
  public int device() {
    int slot = slot().orElse(0);
    return number(FORM.matcher(text), "device")
        .orElse(slot > 0 && slot < DEVICES ? slot : USUAL_DEVICE);
  }

  /** The number of the card's hotplug slot. */
  public OptionalInt slot() {
    return number(FORM.matcher(text), "slot");
  }

  /** The card's number among the devices that are built into the board. */
  public OptionalInt onboardIndex() {
    return number(FORM.matcher(text), "index");
  }

  /** Whether the card claims to have several functions, of which it is the first. */
  public boolean hasFunctions() {
    return text.endsWith("f0");
  }
}
