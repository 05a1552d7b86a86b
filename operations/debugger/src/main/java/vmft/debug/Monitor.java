package vmft.debug;

import java.util.HexFormat;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import vmft.debug.RiscvRegisters.Register;
import vmft.debug.RiscvRegisters.Subject;
import vmft.machine.Architecture;
import vmft.machine.Machine;
import vmft.playback.Moment;
import vmft.riscv64.GuestAddresses;
import vmft.riscv64.HartState;

/**
 * The commands of QEMU's monitor that look at a machine, for gdb's {@code monitor} and Ctrl-A C.
 */
final class Monitor {
  static final String HELP =
      """
      info registers   show the registers of the hart; with -a, of all harts
      info mem         show its page table
      info cpus        list the harts
      cpu N            select a hart
      x /FORMAT ADDR   show virtual memory: x /4gx $sp. Sizes b, h, w, g; formats x, d, u, c
      xp /FORMAT ADDR  the same for physical memory
      when             show the instruction count and the guest's time
      quit             switch the machine off
      """;

  private static final Pattern EXAMINE =
      Pattern.compile("(xp?) ?(?:/(\\d{0,4})([bhwgxduc]*))? (\\S+)");
  private static final int LINE_BYTES = 16;

  /** Chosen with {@code cpu}; -1 for the one that the caller suggests. */
  private int selected = -1;

  static boolean quits(String command) {
    return command.strip().matches("q|quit");
  }

  /** Returns the answer in lines, each with its end. */
  String answer(String line, Machine machine, int suggestedHart) {
    String command = line.strip().replaceAll("\\s+", " ");
    int hart = selected < 0 ? suggestedHart : selected;
    int harts = machine.harts().size();
    Matcher examine = EXAMINE.matcher(command);
    if (examine.matches()) {
      return examine(examine, machine, hart);
    }
    if (command.matches("xp?([ /].*)?")) {
      return "expected x /FORMAT ADDR, with a count up to 9999, a size b, h, w or g, and a format x, d, u or c. gdb's own x/i shows instructions\n";
    }
    if (command.matches("cpu \\d{1,4}")) {
      int wanted = Integer.parseInt(command.substring("cpu ".length()));
      selected = wanted < harts ? wanted : selected;
      return wanted < harts
          ? ""
          : "expected a hart from 0 to %d, found %d\n".formatted(harts - 1, wanted);
    }
    return switch (command) {
      case "info registers" -> registers(machine, hart);
      case "info registers -a" ->
          IntStream.range(0, harts)
              .mapToObj(it -> registers(machine, it))
              .collect(Collectors.joining());
      case "info mem" ->
          machine.architecture() == Architecture.AMD64
              ? PageTable.listAmd64(
                  GdbRegisters.of(machine, hart).named("cr3").orElseThrow(), machine.memory())
              : PageTable.list(
                  HartState.of(machine.harts().get(hart)).csrs().get(GuestAddresses.SATP),
                  machine.memory());
      case "info cpus" ->
          IntStream.range(0, harts)
              .mapToObj(it ->
                  "%c CPU #%d: pc=0x%016x\n"
                      .formatted(it == hart ? '*' : ' ', it, machine.harts().get(it).pc()))
              .collect(Collectors.joining());
      case "when" -> Moment.text(machine.count(), machine.guestTicks()) + "\n";
      case "help", "?", "" -> HELP;
      default ->
          "unknown command '%s'; expected one of these:\n%s"
              .formatted(command.replaceAll("[^ -~]", "?"), HELP);
    };
  }

  private static String registers(Machine machine, int hart) {
    StringBuilder text = new StringBuilder("\nCPU#%d\n".formatted(hart));
    if (machine.architecture() != Architecture.RISCV64) {
      machine
          .harts()
          .get(hart)
          .listing()
          .forEach((name, value) -> text.append(" %-8s %s\n".formatted(name, value)));
      return text.toString();
    }
    Subject subject = Subject.of(machine, hart);
    for (Register each : RiscvRegisters.ALL) {
      boolean special =
          each.name().equals("pc") || each.feature().compareTo(RiscvRegisters.Feature.FPU) > 0;
      if (special && !each.name().startsWith("pmp")) {
        text.append(" %-8s %016x\n".formatted(each.name(), each.value().applyAsLong(subject)));
      }
    }
    for (int i = 0; i < RiscvRegisters.GENERAL - 1; i++) {
      String name = "x%d/%s".formatted(i, RiscvRegisters.ALL.get(i).name());
      text.append(" %-8s %016x".formatted(name, subject.hart().x(i)))
          .append(i % 4 == 3 ? "\n" : "");
    }
    return text.toString();
  }

  private static String examine(Matcher command, Machine machine, int hart) {
    OptionalLong address = address(command.group(4), machine, hart);
    if (address.isEmpty()) {
      return "expected an address such as 0x80000000, or a register such as $pc\n";
    }
    String letters = Objects.toString(command.group(3), "");
    int number =
        command.group(2) == null || command.group(2).isEmpty()
            ? 1
            : Integer.parseInt(command.group(2));
    int size =
        letters.contains("g") ? 8 : letters.contains("h") ? 2 : letters.matches(".*[bc].*") ? 1 : 4;
    GdbMemory memory =
        command.group(1).equals("xp") ? GdbMemory.physical(machine) : GdbMemory.of(machine, hart);
    byte[] bytes = memory.read(address.getAsLong(), number * size);
    StringBuilder text = new StringBuilder();
    for (int at = 0; at + size <= bytes.length; at += size) {
      if (at % LINE_BYTES == 0) {
        text.append(at == 0 ? "" : "\n").append("%016x:".formatted(address.getAsLong() + at));
      }
      text.append(' ').append(format(bytes, at, size, letters));
    }
    text.append(text.isEmpty() ? "" : "\n");
    if (bytes.length < number * size) {
      text.append("%016x: Cannot access memory\n".formatted(address.getAsLong() + bytes.length));
    }
    return text.toString();
  }

  private static String format(byte[] bytes, int at, int size, String letters) {
    long value = 0;
    for (int i = size - 1; i >= 0; i--) {
      value = value << 8 | bytes[at + i] & 0xff;
    }
    int unused = Long.SIZE - 8 * size;
    if (letters.contains("c")) {
      return value >= ' ' && value <= '~'
          ? "'%c'".formatted((char) value)
          : "'\\x%02x'".formatted(value);
    }
    if (letters.contains("d")) {
      return Long.toString(value << unused >> unused);
    }
    return letters.contains("u")
        ? Long.toUnsignedString(value)
        : "0x" + HexFormat.of().toHexDigits(value, 2 * size);
  }

  private static OptionalLong address(String text, Machine machine, int hart) {
    if (text.startsWith("$")) {
      return GdbRegisters.of(machine, hart).named(text.substring(1));
    }
    try {
      return OptionalLong.of(
          text.startsWith("0x")
              ? Long.parseUnsignedLong(text.substring(2), 16)
              : Long.parseUnsignedLong(text));
    } catch (NumberFormatException e) {
      return OptionalLong.empty();
    }
  }
}
