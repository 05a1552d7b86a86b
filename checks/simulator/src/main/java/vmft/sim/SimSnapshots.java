package vmft.sim;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import vmft.core.Checksum;
import vmft.device.StateWriter;
import vmft.engine.Answers;
import vmft.log.EntryCodec;
import vmft.log.LogEntry;
import vmft.log.LogEntry.ClockRead;
import vmft.log.LogEntry.SeedRead;
import vmft.log.MalformedDataException;
import vmft.replay.MachineSnapshot;
import vmft.snapshot.SnapshotReader;

/**
 * The snapshots of a simulated machine. They have only what has changed, like real ones. A snapshot
 * is the input that the machine has taken since an earlier one, so each needs all before it.
 */
final class SimSnapshots {
  private static final int MIN_PART_BYTES = 700;
  private static final int MAX_PARTS = 50;

  /** The first byte of a real snapshot's last part. */
  private static final byte END = 3;

  private final SimMachine machine;

  private final List<LogEntry> events = new ArrayList<>();
  private final List<LogEntry> answers = new ArrayList<>();

  /** The numbers of events and answers in each snapshot. */
  private final List<int[]> snapshots = new ArrayList<>(List.of(new int[2]));

  private final ByteArrayOutputStream received = new ByteArrayOutputStream();

  SimSnapshots(SimMachine machine) {
    this.machine = machine;
  }

  void onEvent(LogEntry.Event event) {
    events.add(event);
  }

  void onAnswer(Answers.Kind kind, long at, long value) {
    answers.add(
        kind == Answers.Kind.CLOCK ? new ClockRead(at, value) : new SeedRead(at, (int) value));
  }

  static boolean isLast(byte[] part) {
    return part[0] == END;
  }

  MachineSnapshot snapshot(int since) {
    int[] from = snapshots.get(since);
    int[] to = {events.size(), answers.size() - machine.answersQueued()};
    snapshots.add(to);
    StateWriter state = new StateWriter().putLong(machine.count());
    put(state, events, from[0], to[0]);
    put(state, answers, from[1], to[1]);
    ByteBuffer unread = ByteBuffer.wrap(state.toBytes());
    int number = snapshots.size() - 1;
    return new MachineSnapshot() {
      @Override
      public int number() {
        return number;
      }

      @Override
      public byte[] nextPart() {
        return unread.hasRemaining() ? part(unread) : null;
      }

      @Override
      public void close() {}
    };
  }

  private static void put(StateWriter state, List<LogEntry> entries, int from, int to) {
    byte[] packed = EntryCodec.pack(entries.subList(from, to));
    state.putInt(from).putInt(to - from).putInt(packed.length).putBytes(packed);
  }

  /**
   * Cuts the next part from a snapshot's bytes. The part has the header of a real one, so that a
   * store finds its end.
   */
  private static byte[] part(ByteBuffer unread) {
    int size = Math.max(MIN_PART_BYTES, unread.limit() / MAX_PARTS);
    byte[] body = new byte[Math.min(size, unread.remaining())];
    unread.get(body);
    byte kind = unread.hasRemaining() ? 0 : END;
    ByteBuffer part = ByteBuffer.allocate(SnapshotReader.HEADER_BYTES + body.length);
    return part.put(kind).putInt(body.length).putInt(Checksum.of(body) + kind).put(body).array();
  }

  boolean restore(byte[] part) throws MalformedDataException {
    byte[] body = Arrays.copyOfRange(part, SnapshotReader.HEADER_BYTES, part.length);
    if (ByteBuffer.wrap(part).getInt(1 + Integer.BYTES) != Checksum.of(body) + part[0]) {
      throw new MalformedDataException("checksum does not match");
    }
    received.writeBytes(body);
    if (!isLast(part)) {
      return false;
    }
    ByteBuffer state = ByteBuffer.wrap(received.toByteArray());
    received.reset();
    long end = state.getLong();
    List<LogEntry> newEvents = take(state, events.size());
    Deque<LogEntry> newAnswers = new ArrayDeque<>(take(state, answers.size()));
    machine.answerFromLog();
    for (LogEntry event : newEvents) {
      runTo(event.count(), newAnswers);
      if (LogEntry.isRevival(event) && !machine.dead()) {
        machine.stopAfter(Integer.MAX_VALUE);
        machine.run(event.count() + 1);
      }
      machine.apply((LogEntry.Event) event);
    }
    runTo(end, newAnswers);
    return true;
  }

  private static List<LogEntry> take(ByteBuffer state, int known) throws MalformedDataException {
    int first = state.getInt();
    Violation.unless(
        first == known,
        "a checkpoint with changes follows the one that it continues",
        () -> "expected input %d, found %d".formatted(known, first));
    int count = state.getInt();
    byte[] packed = new byte[state.getInt()];
    state.get(packed);
    return EntryCodec.unpack(packed, count);
  }

  private void runTo(long end, Deque<LogEntry> unoffered) {
    while (machine.count() < end) {
      while (!unoffered.isEmpty() && offer(unoffered.peekFirst())) {
        unoffered.removeFirst();
      }
      long before = machine.count();
      machine.stopAfter(Integer.MAX_VALUE);
      machine.run(before + 1);
      machine.takeOutputs();
      Violation.unless(
          machine.count() > before, "snapshots can be restored", () -> "stuck at " + before);
    }
  }

  private boolean offer(LogEntry answer) {
    return answer instanceof ClockRead read
        ? machine.offerAnswer(Answers.Kind.CLOCK, read.count(), read.ticks())
        : machine.offerAnswer(Answers.Kind.SEED, answer.count(), ((SeedRead) answer).bits());
  }
}
