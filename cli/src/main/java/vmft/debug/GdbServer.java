package vmft.debug;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import vmft.api.Hart;
import vmft.debug.Debugger.Stop;
import vmft.engine.AddressRange;
import vmft.engine.DebugStops;
import vmft.machine.GuestAddresses;
import vmft.playback.Moment;

/**
 * Speaks gdb's remote protocol with one gdb, as QEMU does. gdb can look at everything and change
 * nothing. It sees a thread for each hart: 1 for hart 0.
 */
public final class GdbServer {
  private static final String OK = "OK";
  private static final String ERROR = "E14"; // as in QEMU: bad address
  private static final String UNKNOWN = "";
  private static final int MAX_STOPS = 1000;
  private static final int MAX_WATCHED_BYTES = 4096;
  private static final String HELP =
      """
      when             show the instruction count and the guest's time
      goto COUNT|TIME  let the next 'continue' go there, such as 2987485 or 1.5s
      """;

  /**
   * @param kind as in packet {@code Z}: 2 writes, 3 reads, 4 both
   * @param address as gdb knows it
   */
  private record Watchpoint(int kind, long address, long length, AddressRange physical) {}

  private final Debugger debugger;
  private final GdbPackets packets;
  private final GdbRegisters registers = new GdbRegisters();
  private final Set<Long> breakpoints = new TreeSet<>();
  private final Set<Watchpoint> watchpoints = new LinkedHashSet<>();
  private boolean physicalAddresses;
  private Moment destination; // of the next 'continue'
  private int thread; // that gdb looks at

  GdbServer(Debugger debugger, GdbPackets packets) {
    this.debugger = debugger;
    this.packets = packets;
    debugger.interruptWhen(packets::interrupted);
    thread = running();
  }

  /**
   * Answers gdb until it detaches.
   *
   * @return false if gdb asked to end the machine
   */
  boolean serve() throws IOException {
    for (String packet = packets.read(); packet != null; packet = packets.read()) {
      if (packet.equals("k") || packet.startsWith("vKill")) {
        return false;
      }
      packets.write(answer(packet));
      if (packet.equals("QStartNoAckMode")) {
        packets.stopAcknowledging();
      }
      if (packet.startsWith("D")) {
        return true;
      }
    }
    return true;
  }

  private String answer(String packet) throws IOException {
    try {
      return packet.isEmpty() ? UNKNOWN : answer(packet.charAt(0), packet.substring(1));
    } catch (IllegalArgumentException e) { // also for what is not a number
      return ERROR;
    }
  }

  private String answer(char command, String rest) throws IOException {
    return switch (command) {
      case '?' -> stopped(running(), "");
      case 'g' -> registers.general(hart());
      case 'p' -> registers.one(number(rest), hart());
      case 'm' -> memory(rest);
      case 'G', 'P', 'M', 'X' -> ERROR;
      case 'Z', 'z' -> changeStops(command == 'Z', rest.split("[,;]"));
      case 'c', 'C' -> resume(true);
      case 's', 'S' -> step(thread);
      case 'b' -> rest.equals("s") ? report(debugger.stepBack()) : resume(false);
      case 'v' -> verbose(rest);
      case 'q', 'Q' -> query(rest);
      case 'H' -> select(rest);
      case 'T' -> thread(rest) > 0 ? OK : ERROR;
      case 'D', '!' -> OK;
      default -> UNKNOWN;
    };
  }

  // ---- Threads ---------------------------------------------------------------------------------

  private List<Hart> harts() {
    return debugger.view().harts();
  }

  private Hart hart() {
    return harts().get(thread - 1);
  }

  private int running() {
    return debugger.view().hart().number() + 1;
  }

  /** The other kinds of {@code H} name the thread to move, which {@code vCont} does, too. */
  private String select(String rest) {
    if (rest.startsWith("g")) {
      thread = thread(rest.substring(1));
    }
    return OK;
  }

  /**
   * @param hex 0 or -1 for any
   */
  private int thread(String hex) {
    int number = Integer.parseInt(hex, 16);
    if (number > harts().size()) {
      throw new IllegalArgumentException("no such thread");
    }
    return number < 1 ? running() : number;
  }

  /** Lets a hart execute one instruction. The others have their turns meanwhile. */
  private String step(int wanted) throws IOException {
    boolean stepped;
    Stop stop;
    do {
      stepped = wanted == running();
      stop = debugger.step();
    } while (!stepped && stop.reason() == Debugger.Reason.STEPPED && !packets.interrupted());
    return stop.reason() == Debugger.Reason.STEPPED ? stopped(wanted, "") : report(stop);
  }

  private static long number(String hex) {
    return Long.parseUnsignedLong(hex, 16);
  }

  // ---- Movements -------------------------------------------------------------------------------

  private String verbose(String rest) throws IOException {
    if (rest.equals("Cont?")) {
      return "vCont;c;C;s;S";
    }
    if (!rest.startsWith("Cont;") || rest.length() == 5) {
      return UNKNOWN;
    }
    if (Character.toLowerCase(rest.charAt(5)) != 's') {
      return resume(true);
    }
    String[] action = rest.split("[;:]", -1);
    return step(action.length < 3 || action[2].isEmpty() ? thread : thread(action[2]));
  }

  private String resume(boolean forwards) throws IOException {
    if (destination != null) {
      Moment moment = destination;
      destination = null;
      return report(debugger.goTo(moment));
    }
    DebugStops stops = stops();
    return report(forwards ? debugger.resume(stops) : debugger.resumeBack(stops));
  }

  private DebugStops stops() {
    List<AddressRange> written = new ArrayList<>();
    List<AddressRange> read = new ArrayList<>();
    for (Watchpoint each : watchpoints) {
      if (each.kind != 3) {
        written.add(each.physical);
      }
      if (each.kind != 2) {
        read.add(each.physical);
      }
    }
    return new DebugStops(false, Set.copyOf(breakpoints), written, read);
  }

  private String report(Stop stop) {
    return stopped(
        running(),
        switch (stop.reason()) {
          case START_OF_RECORDING -> "replaylog:begin;";
          case END_OF_RECORDING -> "replaylog:end;";
          case WATCHPOINT -> watched(stop.watched());
          default -> "";
        });
  }

  private String stopped(int hart, String reason) {
    thread = hart;
    return String.format("T05thread:%02x;%s", thread, reason);
  }

  private String watched(AddressRange physical) {
    for (Watchpoint each : watchpoints) {
      if (each.physical.equals(physical)) {
        String kind = each.kind == 2 ? "watch" : each.kind == 3 ? "rwatch" : "awatch";
        return String.format("%s:%x;", kind, each.address);
      }
    }
    return "";
  }

  // ---- Breakpoints and memory ------------------------------------------------------------------

  private String changeStops(boolean insert, String[] arguments) {
    int kind = Integer.parseInt(arguments[0]);
    long address = number(arguments.length < 3 ? "" : arguments[1]);
    if (kind < 2) {
      return change(breakpoints, address, insert);
    }
    long length = number(arguments[2]);
    if (kind > 4) {
      return UNKNOWN;
    }
    if (!insert) {
      watchpoints.removeIf(
          each -> each.kind == kind && each.address == address && each.length == length);
      return OK;
    }
    long physical = physical(address);
    if (physical == 0 || length <= 0 || length > MAX_WATCHED_BYTES) {
      return ERROR;
    }
    AddressRange range = new AddressRange(physical, length);
    return change(watchpoints, new Watchpoint(kind, address, length, range), true);
  }

  private static <T> String change(Set<T> all, T one, boolean insert) {
    if (!insert) {
      all.remove(one);
    } else if (all.size() < MAX_STOPS) {
      all.add(one);
    } else {
      return ERROR;
    }
    return OK;
  }

  private long physical(long address) {

    if (physicalAddresses) {
      return debugger.view().memory().contains(address, 1) ? address : 0;
    }
    return debugger.view().translate(hart(), address).orElse(0);
  }

  /** As many bytes as there are; gdb asks for the others again. */
  private String memory(String arguments) {
    int comma = arguments.indexOf(',');
    long address = number(arguments.substring(0, Math.max(0, comma)));
    long length = Math.min(number(arguments.substring(comma + 1)), GdbPackets.MAX_BYTES / 2);
    StringBuilder text = new StringBuilder();
    for (long done = 0; done < length; ) {
      long physical = physical(address + done);
      if (physical == 0) {
        break;
      }
      long left = GuestAddresses.PAGE_BYTES - (physical & GuestAddresses.PAGE_BYTES - 1);
      byte[] bytes = debugger.view().memory().read(physical, (int) Math.min(length - done, left));
      text.append(HexFormat.of().formatHex(bytes));
      done += bytes.length;
    }
    return text.isEmpty() && length != 0 ? ERROR : text.toString();
  }

  // ---- Queries ---------------------------------------------------------------------------------

  private String query(String rest) throws IOException {
    String name = rest.split("[:,;]", 2)[0];
    String value = rest.substring(Math.min(rest.length(), name.length() + 1));
    return switch (name) {
      case "Supported" ->
          String.format(
              "PacketSize=%x;qXfer:features:read+;vContSupported+;QStartNoAckMode+;ReverseStep+;"
                  + "ReverseContinue+",
              GdbPackets.MAX_BYTES);
      case "Xfer" -> describe(value);
      case "StartNoAckMode" -> OK;
      case "Attached" -> "1";
      case "C" -> String.format("QC%02x", thread);
      case "fThreadInfo" ->
          IntStream.rangeClosed(1, harts().size())
              .mapToObj(number -> String.format("%02x", number))
              .collect(joining(",", "m", ""));
      case "sThreadInfo" -> "l";
      case "ThreadExtraInfo" -> hex("hart " + (number(value) - 1));
      case "Rcmd" -> hex(monitor(new String(HexFormat.of().parseHex(value), UTF_8).strip()));
      case "qemu.PhyMemMode" -> {
        physicalAddresses = value.isEmpty() ? physicalAddresses : value.equals("1");
        yield value.isEmpty() ? (physicalAddresses ? "1" : "0") : OK;
      }
      default -> UNKNOWN;
    };
  }

  private static String hex(String text) {
    return HexFormat.of().formatHex(text.getBytes(UTF_8));
  }

  /** A part of the target description. */
  private String describe(String arguments) {
    String[] parts = arguments.split("[:,]", -1);
    if (parts.length != 5 || !parts[0].equals("features") || !parts[2].equals("target.xml")) {
      return "E00";
    }
    String xml = registers.xml();
    long from = Math.min(xml.length(), number(parts[3]));
    long length = Math.min(number(parts[4]), GdbPackets.MAX_BYTES / 2);
    if (from < 0 || length < 0) {
      return "E00";
    }
    long end = Math.min(xml.length(), from + length);
    return (end < xml.length() ? "m" : "l") + xml.substring((int) from, (int) end);
  }

  private String monitor(String command) throws IOException {
    String[] words = command.strip().split("\\s+", -1);
    if (words[0].equals("when") && words.length == 1) {
      return debugger.when() + "\n";
    }
    if (words[0].equals("goto") && words.length == 2) {
      try {
        destination = Moment.parse(words[1]);
        return "'continue' goes there.\n";
      } catch (IllegalArgumentException e) {
        return e.getMessage() + "\n";
      }
    }
    return HELP;
  }
}
