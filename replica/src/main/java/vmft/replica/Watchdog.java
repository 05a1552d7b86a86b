package vmft.replica;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import vmft.log.LogEntry.Command;
import vmft.log.LogEntry.OutputKind;
import vmft.packet.EthernetFrame;
import vmft.packet.TcpFrame;
import vmft.replay.Output;

/**
 * Decides that a guest is dead, and when it boots again. Lockstep copies a guest's bugs, so only a
 * reset cures one. Times are monotonic nanoseconds.
 *
 * <p>A wrong reset destroys the memory that vmft exists to keep. So the watchdog counts only what
 * the guest was given: its instructions, and time in which it was free to run but idle. A stalled
 * disk, a paused pair and a starved host add nothing. There are three deaths:
 *
 * <ul>
 *   <li>A <i>panic</i>: the console ends with the last line of a Linux panic, and the guest then
 *       only spins in its kernel. A program that merely prints such a line is found in user mode,
 *       or lets the guest sleep.
 *   <li><i>Silence</i>: a guest with services stops reporting them, and neither uses its disk nor
 *       sends data to a client.
 *   <li>A <i>crash</i>: the processor cannot continue, as after a triple fault.
 * </ul>
 */
public final class Watchdog {
  /** The silence after which a guest is dead. It reports once a second. */
  private static final long SILENCE_SECONDS = 60;

  /** The limit for silence until this watchdog has seen the first report of a boot. */
  private static final long BOOT_SECONDS = 3 * SILENCE_SECONDS;

  /** The silence after which frames are searched for data, so that a healthy guest does not pay. */
  private static final long OVERDUE_SECONDS = 2;

  /** How often a second the guest is looked at, so that a busy one does not pay for each turn. */
  private static final int SAMPLES_PER_SECOND = 20;

  /** The spinning that confirms a panic: its samples, and its share of a second of instructions. */
  private static final int PANIC_SAMPLES = 20;

  private static final double PANIC_SHARE = 0.2;

  /** The pause before a reset doubles from a second to this, until a guest is stable. */
  private static final long MAX_PAUSE_SECONDS = 120;

  private static final long STABLE_SECONDS = 600;

  /** Older kernels keep the line breaks of the message, and so begin further lines. */
  private static final Pattern PANIC =
      Pattern.compile("---\\[ end Kernel panic - not syncing: (.*?)(\n.*){0,3} ]---$");

  /** The last six bytes of that line, "]---" and the line's end. */
  private static final long PANIC_END = 0x5d2d2d2d0d0aL;

  private static final long SIX_BYTES = (1L << 48) - 1;

  // Places and numbers in an Ethernet frame
  private static final int ETHER_TYPE_AT = 12;
  private static final int IPV4_PROTOCOL_AT = 23;
  private static final int IPV6_PROTOCOL_AT = 20;
  private static final int MIN_DATAGRAM_BYTES = 42;
  private static final int IPV6 = 0x86dd;
  private static final int UDP = 17;

  private static final int TAIL_BYTES = 4096;
  private static final int LAST_LINES = 10;

  /** What happens to a dead guest. */
  public enum Cure {
    RESET,
    /** The guest stands still until an operator acts, and needs no CPU time and no log. */
    KEEP,
    POWER_OFF
  }

  /**
   * One death of the guest.
   *
   * @param cause for people, as in "its kernel has panicked: …"
   * @param lastLines of its console, in printable ASCII
   * @param pause the time until the cure
   */
  public record Death(String cause, List<String> lastLines, Cure cure, long pause) {}

  /** Hears of deaths on the replica's thread, and must not block. */
  public interface Listener {
    void onDeath(Death death);

    /** The dead guest has been reset. */
    void onRevival();

    /** This replica is a backup, and its primary has reset the guest. */
    default void onResetByPrimary() {}
  }

  /** What a guest is, and so which deaths can be found. */
  public enum Kind {
    /** A crash switches it off, so that its author sees the registers. */
    OTHER,
    LINUX,
    /** Linux, with a supervisor that reports. */
    SERVICES
  }

  /**
   * The units of all limits, in nanoseconds. The simulator has shorter seconds, and slower guests.
   *
   * @param instruction the most that one counts for. A slower host makes the watchdog wait longer.
   */
  public record Scale(long second, long instruction) {
    public static final Scale REAL = new Scale(TimeUnit.SECONDS.toNanos(1), 10);
  }

  /**
   * How a host wants its guest watched.
   *
   * @param isReport tells the guest's reports from its other frames
   */
  public record Rules(
      Cure cure, Kind kind, Predicate<byte[]> isReport, Listener listener, Scale scale) {}

  /** What the watchdog needs to know of a guest between two turns. */
  interface Guest {
    long count();

    long diskRequestsMade();

    /** Whether it was free to run in the last turn, and waits for no disk request. */
    boolean wasFree();

    boolean isIdle();

    boolean runsKernel();
  }

  private final Rules rules;
  private final Supplier<byte[]> console;
  private final long second;

  private boolean hasLooked;
  private long lookedAt;
  private long lastCount;
  private long lastDiskRequests;

  /** The silence at which the guest is dead; 0 for a guest that does not report. */
  private long limit;

  private long silence;

  /** The last bytes of the console. It begins like a panic, for one from before a takeover. */
  private long consoleEnd = PANIC_END;

  /** The message of the panic that the console ends with; null for none. */
  private String panic;

  private long panicCount;
  private int samples;

  private boolean isDead;
  private long cureAt;
  private long pause;
  private long bootedAt;

  /**
   * @param console supplies the guest's recent output, also from before this replica was live
   */
  Watchdog(Rules rules, Supplier<byte[]> console) {
    this.rules = rules;
    this.console = console;
    this.second = rules.scale.second;
    this.limit = rules.kind == Kind.SERVICES ? BOOT_SECONDS * second : 0;
  }

  /** Takes an output when the guest produces it, however long it is held afterwards. */
  void onOutput(Output output) {
    byte[] data = output.data();
    if (output.kind() == OutputKind.DISK) {
      return; // the next turn counts all requests
    }
    if (output.kind() == OutputKind.CONSOLE) {
      for (int i = Math.max(0, data.length - Long.BYTES); i < data.length; i++) {
        consoleEnd = consoleEnd << Byte.SIZE | (data[i] & 0xff);
      }
      panic = null; // frames prove nothing: a kernel that has panicked still takes interrupts
    } else if (rules.isReport.test(data)) {
      silence = 0;
      limit = SILENCE_SECONDS * second;
      panic = null;
    } else if (silence > OVERDUE_SECONDS * second && carriesData(data)) {
      silence = 0; // a kernel sends handshakes and ARP without any service
    }
  }

  /** Whether a frame is a UDP datagram, or a TCP segment with a payload. */
  private static boolean carriesData(byte[] frame) {
    int type =
        frame.length < MIN_DATAGRAM_BYTES ? 0 : ByteBuffer.wrap(frame).getChar(ETHER_TYPE_AT);
    return (type == EthernetFrame.IPV4 && frame[IPV4_PROTOCOL_AT] == UDP)
        || (type == IPV6 && frame[IPV6_PROTOCOL_AT] == UDP)
        || TcpFrame.parse(frame).filter(it -> it.end() > it.payload()).isPresent();
  }

  /** Returns the command that the machine must get now, if any. */
  Optional<Command> onTurn(Guest guest, long now) {
    if (isDead) {
      return rules.cure == Cure.KEEP || now - cureAt < 0
          ? Optional.empty()
          : Optional.of(rules.cure == Cure.RESET ? Command.RESET : Command.POWER_OFF);
    }
    if (hasLooked && now - lookedAt < second / SAMPLES_PER_SECOND) {
      return Optional.empty();
    }
    long passed =
        hasLooked ? Math.min(now - lookedAt, second) : 0; // this process may have been frozen
    long executed = guest.count() - lastCount;
    hasLooked = true;
    lookedAt = now;
    lastCount = guest.count();
    if (guest.diskRequestsMade() != lastDiskRequests) {
      lastDiskRequests = guest.diskRequestsMade();
      silence = 0;
    } else if (limit > 0 && guest.wasFree()) {
      silence += guest.isIdle() ? passed : Math.min(passed, executed * rules.scale.instruction);
    }
    if (hasPanicked(guest)) {
      die("its kernel has panicked: " + panic, now);
    } else if (limit > 0 && silence >= limit) {
      die(
          "it has not reported, used its disk or answered a client for %d s"
              .formatted(limit / second),
          now);
    }
    return Optional.empty();
  }

  private boolean hasPanicked(Guest guest) {
    if (endsLikePanic()) {
      consoleEnd = 0;
      Matcher line = PANIC.matcher(String.join("\n", lastLines()));
      panic = line.find() ? line.group(1) : null;
      panicCount = guest.count();
      samples = 0;
    }
    if (panic == null || !guest.wasFree()) {
      return false;
    }
    if (guest.isIdle() || !guest.runsKernel()) {
      panic = null;
      return false;
    }
    return ++samples >= PANIC_SAMPLES
        && (guest.count() - panicCount) * rules.scale.instruction >= PANIC_SHARE * second;
  }

  /**
   * The guest has crashed, and the machine is off.
   *
   * @return whether the machine must be revived. It then stands still until its reset.
   */
  boolean onCrash(String detail, long now) {
    boolean revives = rules.cure == Cure.RESET && rules.kind != Kind.OTHER;
    if (revives) {
      die("it has crashed: " + detail, now);
    }
    return revives;
  }

  private boolean endsLikePanic() {
    return (consoleEnd & SIX_BYTES) == PANIC_END;
  }

  private void die(String cause, long now) {
    boolean diesAgain = pause > 0 && now - bootedAt < STABLE_SECONDS * second;
    long longer = Math.min(2 * pause, MAX_PAUSE_SECONDS * second);
    pause = rules.cure == Cure.POWER_OFF ? 0 : diesAgain ? longer : second;
    isDead = true;
    cureAt = now + pause;
    rules.listener.onDeath(new Death(cause, lastLines(), rules.cure, pause));
  }

  private List<String> lastLines() {
    byte[] all = console.get();
    byte[] tail = Arrays.copyOfRange(all, Math.max(0, all.length - TAIL_BYTES), all.length);
    List<String> lines =
        new String(tail, ISO_8859_1)
            .lines()
            .filter(it -> !it.isBlank())
            .map(it -> it.replaceAll("[^ -~]", "?"))
            .toList();
    return lines.subList(Math.max(0, lines.size() - LAST_LINES), lines.size());
  }

  /** The machine gets a reset or a power-off, from the watchdog or from an operator. */
  void onCommand(Command command, long now) {
    if (isDead && command == Command.RESET) {
      rules.listener.onRevival();
    }
    if (command == Command.RESET || command == Command.POWER_OFF) {
      isDead = false;
      panic = null;
      silence = 0;
      limit = limit == 0 ? 0 : BOOT_SECONDS * second;
      bootedAt = now;
    }
  }

  /** Whether the guest is dead, and must not run. */
  boolean holdsGuest() {
    return isDead;
  }

  /** When the next turn is needed; {@code Long.MAX_VALUE} for never. */
  long nextDeadline() {
    if (isDead) {
      return rules.cure == Cure.KEEP ? Long.MAX_VALUE : cureAt;
    }
    return panic != null || endsLikePanic()
        ? lookedAt + second / SAMPLES_PER_SECOND
        : limit > 0 ? lookedAt + second : Long.MAX_VALUE;
  }
}
