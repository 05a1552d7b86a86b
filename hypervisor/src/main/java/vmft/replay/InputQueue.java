package vmft.replay;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import vmft.core.Note;
import vmft.device.disk.DiskAnswer;
import vmft.log.EntryCodec;
import vmft.log.Invariants;
import vmft.log.LogEntry;
import vmft.log.LogEntry.Command;
import vmft.log.LogEntry.DiskData;
import vmft.log.LogEntry.DiskDone;
import vmft.log.LogEntry.FrameReceived;
import vmft.packet.FrameDrops;
import vmft.packet.LargeFrame;
import vmft.packet.TcpFrame;

/**
 * Input that has arrived from outside and waits until the guest stops. Every queue is bounded, like
 * the buffers of a real device. Confined to the replica's thread.
 */
public final class InputQueue {
  /**
   * What a TCP connection of a Linux guest has under way. More frames are dropped, as networks may
   * do, and their sender repeats all that followed.
   */
  public static final int MAX_FRAME_BYTES = 6 << 20;

  static final int MAX_FRAMES = 4096;

  /**
   * The most console input that may wait, which is more than a person pastes. Further bytes are
   * refused.
   */
  public static final int MAX_CONSOLE_BYTES = 64 * 1024;

  static final int MAX_COMMANDS = 16;

  // The recorder takes from these, and only the methods below add to them.
  final Queue<byte[]> frames =
      new ArrayDeque<>() {
        @Override
        public byte[] remove() {
          frameBytes -= roomFor(element());
          return super.remove();
        }
      };
  final Queue<Byte> console = new ArrayDeque<>();
  final Queue<Command> commands = new ArrayDeque<>();

  /** Bounded by the requests that the device lets the guest have outstanding. */
  private final Queue<DiskAnswer> diskAnswers = new ArrayDeque<>();

  /** Bytes of the first disk answer that are in the log already. */
  private int diskBytesTaken;

  private int frameBytes;

  private final FrameDrops drops;
  private final BiFunction<Queue<byte[]>, Integer, LargeFrame> join;

  /** Creates a queue that discards its notes, for a machine without an operator. */
  public InputQueue() {
    this(note -> {});
  }

  /**
   * @param notes learns of dropped frames
   */
  public InputQueue(Consumer<Note> notes) {
    this(notes, LargeFrame::takeFrom);
  }

  /**
   * @param join as {@link LargeFrame#takeFrom}
   */
  InputQueue(Consumer<Note> notes, BiFunction<Queue<byte[]>, Integer, LargeFrame> join) {
    this.drops = FrameDrops.forGuest(notes);
    this.join = join;
  }

  public void addFrame(byte[] frame) {
    if (frame.length > EntryCodec.MAX_FRAME_BYTES) {
      drops.add("expected at most %d bytes, found %d", EntryCodec.MAX_FRAME_BYTES, frame.length);
    } else if (!hasRoomForFrame(frame)) {
      drops.add("%d frames wait already, because the guest takes them too slowly", frames.size());
    } else {
      frames.add(frame);
      frameBytes += roomFor(frame);
    }
  }

  /** How much of {@link #MAX_FRAME_BYTES} a frame takes. */
  public static int roomFor(byte[] frame) {
    return Math.max(frame.length, MAX_FRAME_BYTES / MAX_FRAMES);
  }

  /** Adds all of these bytes if there is room for them, otherwise none. */
  public void addConsoleBytes(byte[] bytes) {
    if (hasRoomForConsoleBytes(bytes)) {
      for (byte value : bytes) {
        console.add(value);
      }
    }
  }

  /** Console bytes that wait for the guest. */
  public int consoleWaiting() {
    return console.size();
  }

  public void addCommand(Command command) {
    if (commands.size() < MAX_COMMANDS) {
      commands.add(command);
    }
  }

  /** Adds the answer to a disk request. If a request is answered twice, the first answer counts. */
  public void addDiskAnswer(DiskAnswer answer) {
    if (diskAnswers.stream().noneMatch(it -> it.request() == answer.request())) {
      diskAnswers.add(answer);
    }
  }

  /**
   * The next event of a disk answer, or null. The data of a read comes first, in pieces that fit
   * into a log entry, then its completion.
   */
  LogEntry.Event takeDiskEvent(long count) {
    DiskAnswer answer = diskAnswers.peek();
    if (answer == null) {
      return null;
    }
    int remaining = answer.data().length - diskBytesTaken;
    if (remaining > 0) {
      int offset = diskBytesTaken;
      diskBytesTaken += Math.min(remaining, EntryCodec.MAX_DISK_DATA_BYTES);
      boolean whole = diskBytesTaken - offset == answer.data().length;
      byte[] piece =
          whole ? answer.data() : Arrays.copyOfRange(answer.data(), offset, diskBytesTaken);
      return new DiskData(count, answer.request(), offset, piece);
    }
    diskAnswers.remove();
    diskBytesTaken = 0;
    return new DiskDone(count, answer.request(), answer.ok());
  }

  /**
   * Takes the next frame, with those that continue its TCP stream if the guest wants that.
   *
   * @return empty if a bug has cost the frame. It is in no log yet, so replicas stay equal
   */
  Optional<FrameReceived> takeFrame(long count, ReplayableMachine machine) {
    int waiting = frames.size();
    Optional<LargeFrame> taken =
        drops
            .guard(() -> LargeFrame.mayJoin(frames))
            .map(joins -> joins ? machine.largeFrameRoom() : 0) // it walks dozens of buffers
            .flatMap(room -> drops.guard(() -> checked(join.apply(frames, room), room)));
    if (frames.size() == waiting) {
      frames.remove();
    }
    return taken.map(large -> new FrameReceived(count, large.frame(), large.segmentBytes()));
  }

  /**
   * Asserts that the card will accept a joined frame. Once it is in the log, a frame that the card
   * refuses would end both replicas.
   */
  private static LargeFrame checked(LargeFrame taken, int room) {
    Invariants.check(
        taken.segmentBytes() == 0
            || taken.frame().length <= room && TcpFrame.parse(taken.frame()).isPresent(),
        "joined frame: expected TCP within room=%d, found bytes=%d",
        room,
        taken.frame().length);
    return taken;
  }

  /** Number of the disk's answers that the guest has not taken completely. */
  public int diskAnswersWaiting() {
    return diskAnswers.size();
  }

  /**
   * The machine has been set back to before these entries. Their keys and frames come first again,
   * except joined frames, which their sender repeats. The disk has to answer anew.
   *
   * @return the number of console bytes among them
   */
  public int takeBack(List<LogEntry> undone) {
    List<Byte> laterKeys = List.copyOf(console);
    List<byte[]> laterFrames = List.copyOf(frames);
    console.clear();
    frames.clear();
    frameBytes = 0;
    for (LogEntry entry : undone) {
      if (entry instanceof LogEntry.ConsoleInput key) {
        console.add((byte) key.value());
      } else if (entry instanceof FrameReceived received && received.segmentBytes() == 0) {
        addFrame(received.frame());
      }
    }
    int keys = console.size();
    console.addAll(laterKeys);
    laterFrames.forEach(this::addFrame);
    diskAnswers.clear();
    diskBytesTaken = 0;
    return keys;
  }

  boolean hasDiskEvent() {
    return !diskAnswers.isEmpty();
  }

  /** Whether {@link #addFrame} would keep this frame. */
  public boolean hasRoomForFrame(byte[] frame) {
    return frameBytes + roomFor(frame) <= MAX_FRAME_BYTES;
  }

  /** Whether {@link #addConsoleBytes} would keep these bytes. */
  public boolean hasRoomForConsoleBytes(byte[] bytes) {
    return console.size() + bytes.length <= MAX_CONSOLE_BYTES;
  }
}
