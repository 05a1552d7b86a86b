package vmft.log;

import java.util.Objects;
import vmft.core.Checksum;

/**
 * One entry of the log: an input the guest could not have computed itself, and the instruction
 * count at which it took effect (paper §2.1). A CPU is deterministic, so a backup that starts in
 * the same state and applies the same entries at the same counts goes through exactly the same
 * states.
 *
 * <p>There are three kinds of entries. An {@link Event} happens to the guest, like an interrupt. An
 * {@link Answer} is the result of an instruction that asked, like a clock read. The others change
 * nothing: they record what the guest did, so that the backup can compare.
 *
 * <p>Events and answers cover every source of non-determinism. A new device must add its own here.
 *
 * <p>Entries are immutable. Arrays are not copied, so do not modify them after construction.
 *
 * <p>To add an entry:
 *
 * <ul>
 *   <li>Add a record here: an {@code Event} if the machine takes it between two instructions, an
 *       {@code Answer} if an instruction consumes it.
 *   <li>Give it a code in {@code EntryType}, encode it in {@code EntryEncoder} and decode it in
 *       {@code EntryDecoder}. Never reuse a code. All 15 codes are taken, so share one, and tell
 *       the entries apart by their flags.
 *   <li>An event: let it wait in {@code InputQueue}, record it in {@code Recorder.takeEvent}, and
 *       apply it in {@code Machine.apply}. {@code Replayer} needs no change.
 *   <li>An answer: add a kind to the engine's {@code Answers}, and pass it on in {@code
 *       Recorder.entryOf}, {@code Replayer.offer} and the engines ({@code CpuEngine}, {@code
 *       AnswerQueue}, {@code LoggedAnswers}, {@code answers.c}).
 *   <li>Show it in {@code TraceDump}, and name it in the help of {@code TraceCommand}. Test the
 *       codec ({@code RandomEntries}), and replay a guest that uses the entry.
 *   <li>List it in {@code EntryCodec} and docs/internals/MACHINE.md, and follow "Change what a
 *       guest can notice" in CONTRIBUTING.md.
 * </ul>
 */
public sealed interface LogEntry {
  /** Instructions the guest had executed when the entry took effect. Never decreases in a log. */
  long count();

  /** Size of the variable-length data in this entry. */
  default int payloadBytes() {
    return 0;
  }

  /**
   * Something that happens to the guest between two instructions. The backup applies it when its
   * machine has stopped at exactly {@link #count()}.
   */
  sealed interface Event extends LogEntry {}

  /** The clock reached {@code mtimecmp}: the timer interrupt is pending. */
  record TimerExpired(long count) implements Event {}

  /**
   * The real-time clock is set to the host's time. Guest time does not change.
   *
   * @param epochNanos wall clock at guest time 0, in nanoseconds since 1970 UTC
   */
  record WallClockSet(long count, long epochNanos) implements Event {}

  /** A byte was typed at the console; 0 to 255. */
  record ConsoleInput(long count, int value) implements Event {
    public ConsoleInput {
      if (value < 0 || value > 255) {
        throw new IllegalArgumentException("console byte: expected 0..255, found " + value);
      }
    }
  }

  /**
   * An Ethernet frame arrived. It is copied to the receive buffers and raises an interrupt.
   *
   * @param segmentBytes TCP data in each frame that this one was joined from; 0 if it arrived alone
   */
  record FrameReceived(long count, byte[] frame, int segmentBytes) implements Event {
    public FrameReceived {
      Objects.requireNonNull(frame, "frame");
    }

    public FrameReceived(long count, byte[] frame) {
      this(count, frame, 0);
    }

    @Override
    public int payloadBytes() {
      return frame.length;
    }
  }

  /** Random bytes for the oldest pending request of the virtio entropy device. */
  record RandomBytes(long count, byte[] bytes) implements Event {
    public RandomBytes {
      Objects.requireNonNull(bytes, "bytes");
    }

    @Override
    public int payloadBytes() {
      return bytes.length;
    }
  }

  /**
   * Data read from a remote disk arrived and is copied to the guest's buffers.
   *
   * @param request number of the disk request since power-on
   * @param offset of the first byte within the request's data
   */
  record DiskData(long count, long request, int offset, byte[] bytes) implements Event {
    public DiskData {
      Objects.requireNonNull(bytes, "bytes");
    }

    /** The entry to send to a backup that reads the disk itself. */
    public DiskDataOmitted withoutBytes() {
      return new DiskDataOmitted(count, request, offset, bytes.length, Checksum.of(bytes));
    }

    @Override
    public int payloadBytes() {
      return bytes.length;
    }
  }

  /**
   * A remote disk completed a request: the device reports its status and raises an interrupt.
   *
   * @param request number of the disk request since power-on
   * @param ok false for an I/O error
   */
  record DiskDone(long count, long request, boolean ok) implements Event {}

  /** An operator's command. Both replicas carry it out at the same count. */
  record Control(long count, Command command) implements Event {
    public Control {
      Objects.requireNonNull(command, "command");
    }
  }

  /**
   * A debugger has changed the machine. Only one without a backup takes such an entry.
   *
   * @param where see {@link EditKind}
   */
  record Edit(long count, EditKind kind, long where, byte[] bytes) implements Event {
    public Edit {
      Objects.requireNonNull(kind, "kind");
      Objects.requireNonNull(bytes, "bytes");
    }

    @Override
    public int payloadBytes() {
      return bytes.length;
    }
  }

  /** What an {@link Edit} changes. */
  enum EditKind {
    /** RAM at a physical address. */
    MEMORY,
    /** All registers of the hart with that number. */
    HART,
    /**
     * This edit changes nothing yet. The engine forgets what it has cached, and will stop at
     * exactly that count, even if it cannot stop there otherwise.
     */
    STOP
  }

  static boolean isRevival(LogEntry entry) {
    return entry instanceof Control control && control.command() == Command.REVIVE;
  }

  /** What a running machine can be told to do. */
  enum Command {
    /** Switch the machine off, on both hosts. */
    POWER_OFF,
    /** Restart from the guest image, like a reset button. */
    RESET,
    /**
     * Forget what the CPU engine has cached. A snapshot taken right after this entry leads to the
     * same execution as the original machine, whose caches would otherwise differ.
     */
    CHECKPOINT,
    /** End the turn of the hart that runs, if another one has something to do. */
    NEXT_HART,
    /** Run one instruction and stop behind it, even if the machine cannot stop there otherwise. */
    STEP,
    /** Reset a machine whose guest has crashed at this count, as in a triple fault. */
    REVIVE,
    /** Ask the guest to shut down. Only for machines with PCI, which no release before 1.3 runs. */
    POWER_BUTTON
  }

  /**
   * The result of an instruction whose result differs from run to run. Its count is the number of
   * instructions before that one.
   */
  sealed interface Answer extends LogEntry {}

  /** The guest read the clock: ticks of 100 ns since power-on. */
  record ClockRead(long count, long ticks) implements Answer {}

  /** The guest read 16 random bits from the {@code seed} CSR; 0 to 65535. */
  record SeedRead(long count, int bits) implements Answer {}

  /**
   * The guest produced an output. The output rule holds it until the backup has acknowledged this
   * entry (paper §2.2). On replay, the backup compares length and checksum with its own output.
   *
   * @param length of the output in bytes
   * @param checksum CRC32C of the output
   */
  record OutputProduced(long count, OutputKind kind, int length, int checksum) implements LogEntry {
    public OutputProduced {
      Objects.requireNonNull(kind, "kind");
    }
  }

  /** Where an output goes. */
  enum OutputKind {
    /** An Ethernet frame to the network. */
    FRAME,
    /** Bytes to the console. */
    CONSOLE,
    /** A write to a remote disk. */
    DISK,
    /** Up to 64 KiB of a TCP stream, which leave as several Ethernet frames. */
    LARGE_FRAME
  }

  /**
   * Takes the place of {@link DiskData} if the backup reads the disk itself (paper §4.2), and lets
   * it check that it read the same.
   *
   * @param checksum CRC32C of the bytes
   */
  record DiskDataOmitted(long count, long request, int offset, int length, int checksum)
      implements LogEntry {}

  /**
   * A digest of the machine's state, to detect divergence.
   *
   * @param full whether it covers guest memory as well as registers and devices
   */
  record StateDigested(long count, boolean full, StateDigest digest) implements LogEntry {
    public StateDigested {
      Objects.requireNonNull(digest, "digest");
    }
  }

  /**
   * The machine switched off. Always the last entry; a log without it was cut short by a failure.
   */
  record PoweredOff(long count) implements LogEntry {}
}
