package vmft.debug;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import vmft.debug.Debugger.Reason;
import vmft.debug.Debugger.Stop;
import vmft.engine.AddressRange;
import vmft.log.LogEntry.Edit;
import vmft.machine.Architecture;
import vmft.machine.Machine;
import vmft.playback.Moment;

/** Speaks gdb's remote protocol with one gdb, as QEMU does. Thread 1 is hart 0, and so on. */
public final class GdbServer {
  private static final String OK = "OK";
  private static final String ERROR = "E14"; // as in QEMU: bad address
  private static final String UNKNOWN = "";

  // Signals by gdb's numbers
  private static final int NO_SIGNAL = 0;
  private static final int SIGINT = 2;
  private static final int SIGTRAP = 5;
  private static final int SIGKILL = 9;

  private static final int ANY = Inferior.ANY;

  private static final String GOTO_HELP =
      "goto COUNT|TIME  let the next 'continue' go there, such as 2987485 or 1.5s\n";

  private final Debugger debugger;
  private final Inferior inferior;
  private final Machine machine;
  private final GdbPackets packets;
  private final Consumer<String> notes;
  private final GdbStops stops = new GdbStops();
  private final Monitor monitor = new Monitor();

  /** Held while a packet is answered. */
  private final Lock busy = new ReentrantLock();

  private boolean physicalAddresses;
  private Moment destination; // of the next 'continue'
  private int shown; // the hart that gdb looks at
  private int moved = ANY; // the hart that gdb moves
  private boolean atEnd; // whether gdb knows that the guest has ended here
  private boolean killed;
  private boolean attached; // from gdb's first packet until it says that it leaves
  private String lastRefusal = "";

  /**
   * @param notes receives a line if a change is refused
   */
  GdbServer(Debugger debugger, Inferior inferior, GdbPackets packets, Consumer<String> notes) {
    this.debugger = debugger;
    this.inferior = inferior;
    this.machine = debugger.machine();
    this.packets = packets;
    this.notes = notes;
    debugger.interruptWhen(packets::interrupted);
    shown = inferior.running();
  }

  /**
   * Answers gdb until it detaches.
   *
   * @return false if gdb asked to end the machine
   */
  boolean serve() throws IOException {
    for (String packet = packets.read(); packet != null; packet = packets.read()) {
      String answer = answer(packet);
      attached = !killed && !packet.startsWith("D") && !answer.startsWith("W");
      packets.write(answer);
      if (packet.equals("QStartNoAckMode")) {
        packets.stopAcknowledging();
      }
      if (!attached) {
        break;
      }
    }
    return !killed;
  }

  /** Whether gdb has gone without letting the guest run: killed, or with {@code disconnect}. */
  boolean hasLeftGuestStanding() {
    return attached && !packets.wasLostInMove() && !machine.poweredOff();
  }

  /**
   * Returns the monitor's answer to a command, or empty while the copy is moving. Any thread may
   * call this.
   */
  Optional<String> monitorIfResting(String command) {
    if (!busy.tryLock()) {
      return Optional.empty();
    }
    try {
      return Optional.of(monitor.answer(command, machine, registers().hart()));
    } finally {
      busy.unlock();
    }
  }

  private String answer(String packet) throws IOException {
    busy.lock();
    try {
      return packet.isEmpty() ? UNKNOWN : answer(packet.charAt(0), packet.substring(1));
    } catch (IllegalArgumentException e) { // also for what is not a number
      return ERROR;
    } catch (RefusedChange e) {
      if (!e.getMessage().equals(lastRefusal)) { // gdb tries several times
        notes.accept("gdb cannot change the machine: " + e.getMessage());
      }
      lastRefusal = e.getMessage();
      return ERROR;
    } finally {
      busy.unlock();
    }
  }

  private String answer(char command, String rest) throws IOException, RefusedChange {
    return switch (command) {
      case '?' -> stopped(inferior.fatalSignal().orElse(SIGTRAP), inferior.running(), "");
      case 'g' -> registers().general();
      case 'p' -> registers().one(number(rest));
      case 'G' -> change(registers().edits(0, rest));
      case 'P' -> writeRegister(split(rest, "=", 2));
      case 'm' -> read(split(rest, ",", 2));
      case 'M', 'X' -> write(command == 'X', split(rest, "[,:]", 3));
      case 'Z', 'z' -> changeStops(command == 'Z', split(rest.replaceFirst("(?s);.*", ""), ",", 3));
      case 'c', 's' -> moveFrom(command == 's', rest);
      case 'C', 'S' -> moveFrom(command == 'S', rest.replaceFirst("[^;]*;?", ""));
      case 'b' -> back(rest);
      case 'v' -> verbose(rest);
      case 'q', 'Q' -> query(rest);
      case 'H' -> select(rest);
      case 'T' -> hart(rest) == ANY ? ERROR : OK;
      case 'k' -> kill("X%02x".formatted(SIGKILL));
      case 'D' -> OK;
      default -> UNKNOWN;
    };
  }

  private String kill(String answer) {
    killed = true;
    return answer;
  }

  private static long number(String hex) {
    return Long.parseUnsignedLong(hex, 16);
  }

  private static String[] split(String text, String separator, int parts) {
    String[] found = text.split(separator, parts);
    if (found.length != parts) {
      throw new IllegalArgumentException("expected " + parts + " arguments");
    }
    return found;
  }

  // ---- Threads ---------------------------------------------------------------------------------

  private GdbRegisters registers() {
    return inferior.registers(shown);
  }

  private String select(String rest) {
    int hart = hart(rest.isEmpty() ? "" : rest.substring(1));
    if (rest.startsWith("g")) {
      shown = hart == ANY ? shown : hart;
    } else {
      moved = hart;
    }
    return OK;
  }

  /**
   * @param thread 0 or -1 for any
   */
  private int hart(String thread) {
    int number = Integer.parseInt(thread, 16);
    if (number > 0 && !inferior.threads().contains(number - 1)) {
      throw new IllegalArgumentException("no such thread");
    }
    return number < 1 ? ANY : number - 1;
  }

  // ---- Movements -------------------------------------------------------------------------------

  private String verbose(String rest) throws IOException {
    if (rest.equals("Cont?")) {
      return "vCont;c;C;s;S";
    }
    if (rest.startsWith("Kill")) {
      return kill(OK);
    }
    if (rest.startsWith("File:")) {
      return inferior.file(rest.substring("File:".length()));
    }
    if (!rest.startsWith("Cont;")) {
      return UNKNOWN;
    }
    int stepping = ANY;
    Set<Integer> going = new HashSet<>();
    for (String action : rest.substring("Cont;".length()).split(";", -1)) {
      if (!action.matches("[cCsS].*")) {
        return ERROR;
      }
      int hart = action.contains(":") ? hart(action.substring(action.indexOf(':') + 1)) : ANY;
      if (stepping == ANY && action.matches("[sS].*")) {
        stepping = hart == ANY ? shown : hart;
      }
      going.add(hart);
    }
    return forwards(stepping, it -> going.contains(ANY) || going.contains(it));
  }

  /**
   * @param address where the hart goes on; empty for where it stands
   */
  private String moveFrom(boolean steps, String address) throws IOException, RefusedChange {
    int hart = moved == ANY ? shown : moved;
    if (!address.isEmpty()) {
      change(inferior.registers(hart).jumpTo(number(address)));
    }
    return forwards(steps ? hart : ANY, any -> true);
  }

  /**
   * @param stepping the hart that makes one step, if any
   * @param going the harts that gdb lets go. The others run as well, but past their stops.
   */
  private String forwards(int stepping, IntPredicate going) throws IOException {
    if (stepping == ANY && destination != null) {
      return goToDestination();
    }
    if (atEnd && debugger.isLive()) {
      return "W%02x".formatted(machine.exitCode() & 0xff);
    }
    Stop stop = inferior.forwards(stepping, stops.stops(true), going);
    int first = inferior.threads().stream().filter(going::test).findFirst().orElse(stop.hart());
    return report(going.test(stop.hart()) ? stop : new Stop(stop.reason(), first, null), SIGTRAP);
  }

  private String back(String rest) throws IOException {
    return switch (rest) {
      case "s" ->
          report(
              inferior.backwards(moved == ANY ? shown : moved, stops.stops(inferior.movesPages())),
              SIGTRAP);
      case "c" ->
          destination == null
              ? report(inferior.backwards(ANY, stops.stops(inferior.movesPages())), SIGTRAP)
              : goToDestination();
      default -> UNKNOWN;
    };
  }

  private boolean isAmd64() {
    return machine.architecture() == Architecture.AMD64;
  }

  private String goToDestination() throws IOException {
    Moment moment = destination;
    destination = null;
    return report(inferior.goTo(moment), NO_SIGNAL);
  }

  /**
   * @param arrived the signal for a movement that has reached its goal
   */
  private String report(Stop stop, int arrived) throws IOException {
    atEnd = stop.reason() == Reason.END_OF_RECORDING && machine.poweredOff();
    if (atEnd && debugger.isLive()) {
      String how =
          machine.dead()
              ? "crashed: " + machine.stopDetail()
              : "powered off with exit code " + machine.exitCode();
      print("The guest has %s. You can go back; 'continue' ends the machine.\n".formatted(how));
    }
    return switch (stop.reason()) {
      case START_OF_RECORDING -> stopped(SIGTRAP, stop.hart(), "replaylog:begin;");
      case END_OF_RECORDING ->
          stopped(
              inferior.fatalSignal().orElse(SIGTRAP),
              stop.hart(),
              inferior.fatalSignal().isPresent() ? "" : "replaylog:end;");
      case WATCHPOINT -> stopped(SIGTRAP, stop.hart(), stops.reason(stop.watched()));
      case INTERRUPTED -> stopped(SIGINT, stop.hart(), "");
      case BREAKPOINT -> stopped(SIGTRAP, stop.hart(), isAmd64() ? "swbreak:;" : "");
      case STEPPED -> stopped(arrived, stop.hart(), "");
    };
  }

  private String stopped(int signal, int hart, String reason) {
    shown = hart;
    return "T%02xthread:%02x;%s".formatted(signal, hart + 1, reason);
  }

  // ---- Breakpoints, memory and registers -------------------------------------------------------

  private String changeStops(boolean insert, String[] arguments) {
    int type = Integer.parseInt(arguments[0]);
    AddressRange range = new AddressRange(number(arguments[1]), number(arguments[2]));
    if (!GdbStops.knows(type)) {
      return UNKNOWN;
    }
    if (!insert) {
      stops.remove(type, range);
    }
    return !insert || stops.insert(type, range, memory(), !physicalAddresses) ? OK : ERROR;
  }

  private GdbMemory memory() {
    return physicalAddresses ? GdbMemory.physical(machine) : inferior.memory(shown);
  }

  /** Answers a read of memory with as many bytes as exist. gdb asks for the others again. */
  private String read(String[] arguments) {
    long length = number(arguments[1]);
    int taken = (int) Math.max(0, Math.min(length, GdbPackets.MAX_BYTES / 2));
    byte[] bytes = memory().read(number(arguments[0]), taken);
    return bytes.length == 0 && length != 0 ? ERROR : HexFormat.of().formatHex(bytes);
  }

  private String write(boolean binary, String[] arguments) throws IOException, RefusedChange {
    byte[] bytes =
        binary
            ? arguments[2].getBytes(StandardCharsets.ISO_8859_1)
            : HexFormat.of().parseHex(arguments[2]);
    return bytes.length == number(arguments[1])
        ? change(memory().edits(number(arguments[0]), bytes))
        : ERROR;
  }

  private String writeRegister(String[] arguments) throws IOException, RefusedChange {
    return change(registers().edits(number(arguments[0]), arguments[1]));
  }

  private String change(List<Edit> edits) throws IOException, RefusedChange {
    if (!edits.isEmpty()) {
      debugger.change(edits);
    }
    return OK;
  }

  // ---- Queries ---------------------------------------------------------------------------------

  private String query(String rest) throws IOException {
    String name = rest.split("[:,;]", 2)[0];
    String value = rest.substring(Math.min(rest.length(), name.length() + 1));
    return switch (name) {
      case "Supported" ->
          String.format(
              "PacketSize=%x;qXfer:features:read+;vContSupported+;QStartNoAckMode+;ReverseStep+;"
                  + "ReverseContinue+%s%s",
              GdbPackets.MAX_BYTES,
              inferior.objects().keySet().stream()
                  .map(";qXfer:%s:read+"::formatted)
                  .collect(joining()),
              isAmd64() ? ";swbreak+" : ""); // or gdb would take the pc back by one byte
      case "Xfer" -> describe(value);
      case "StartNoAckMode" -> OK;
      case "Attached" -> "1";
      case "C" -> String.format("QC%02x", shown + 1);
      case "fThreadInfo" ->
          inferior.threads().stream()
              .map(number -> String.format("%02x", number + 1))
              .collect(joining(",", "m", ""));
      case "sThreadInfo" -> "l";
      case "ThreadExtraInfo" -> hex(inferior.describe((int) number(value) - 1));
      case "Rcmd" -> monitor(new String(HexFormat.of().parseHex(value), UTF_8).strip());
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

  /** A part of the target description, or of another object. */
  private String describe(String arguments) {
    String[] parts = arguments.split("[:,]", -1);
    byte[] object =
        arguments.startsWith("features:read:target.xml:")
            ? registers().describe().getBytes(UTF_8)
            : inferior.objects().get(parts[0]);
    if (parts.length != 5 || object == null) {
      return "E00";
    }
    long from = Math.min(object.length, number(parts[3]));
    long length = Math.min(number(parts[4]), GdbPackets.MAX_BYTES / 2);
    if (from < 0 || length < 0) {
      return "E00";
    }
    long end = Math.min(object.length, from + length);
    return (end < object.length ? "m" : "l")
        + GdbPackets.escape(Arrays.copyOfRange(object, (int) from, (int) end));
  }

  /** What does not fit into the answer goes before it. */
  private String monitor(String command) throws IOException {
    if (Monitor.quits(command)) {
      return kill(OK);
    }
    String text = monitorText(command);
    int part = GdbPackets.MAX_BYTES / 4;
    int from = 0;
    for (; text.length() - from > part; from += part) {
      print(text.substring(from, from + part));
    }
    return text.isEmpty() ? OK : hex(text.substring(from));
  }

  private String monitorText(String command) throws IOException {
    if (command.equals("when")) {
      return debugger.when() + "\n";
    }
    if (command.matches("goto\\s.*")) {
      try {
        destination = Moment.parse(command.substring("goto".length()).strip());
        return "'continue' goes there, or as near as the recording reaches.\n";
      } catch (IllegalArgumentException e) {
        return e.getMessage() + "\n";
      }
    }
    String text = monitor.answer(command, machine, registers().hart());
    return text.endsWith(Monitor.HELP) ? text + GOTO_HELP : text;
  }

  /** gdb shows this while it waits for a stop, or for the monitor. */
  private void print(String text) throws IOException {
    packets.write("O" + hex(text));
  }
}
