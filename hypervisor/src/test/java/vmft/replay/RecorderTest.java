package vmft.replay;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import vmft.core.Note;
import vmft.engine.GuestClock;
import vmft.log.LogEntry;
import vmft.log.LogEntry.ClockRead;
import vmft.log.LogEntry.Command;
import vmft.log.LogEntry.ConsoleInput;
import vmft.log.LogEntry.Control;
import vmft.log.LogEntry.FrameReceived;
import vmft.log.LogEntry.OutputProduced;
import vmft.log.LogEntry.StateDigested;
import vmft.log.LogPosition;
import vmft.packet.LargeFrame;
import vmft.replay.Replayer.DigestCheck;

class RecorderTest {
  private final InputQueue inputs = new InputQueue();
  private final List<LogEntry> log = new ArrayList<>();
  private final List<LogPosition> outputs = new ArrayList<>();
  private DigestSchedule digests = DigestSchedule.OFF;

  @Test
  void eventIsRecordedWithItsCount() {
    ScriptedMachine machine = new ScriptedMachine();
    machine.stopAfter(30);
    turn(machine);
    inputs.addConsoleBytes(new byte[] {'x'});
    machine.stopAfter(10);
    turn(machine);
    assertThat(log).containsExactly(new ConsoleInput(30, 'x'));
    assertThat(machine.applied()).containsExactlyElementsOf(events());
  }

  @Test
  void answersAndOutputsAreRecordedInCountOrder() {
    ScriptedMachine machine =
        new ScriptedMachine().prints(5, "a").readsClock(5).prints(5, "b").readsClock(5);
    machine.stopAfter(20);
    turn(machine);
    assertThat(log).extracting(LogEntry::count).containsExactly(0L, 5L, 10L, 15L);
    assertThat(log.get(0)).isInstanceOf(OutputProduced.class);
    assertThat(log.get(1)).isInstanceOf(ClockRead.class);
    assertThat(outputs).containsExactly(new LogPosition(0), new LogPosition(2));
  }

  @Test
  void poweredOffMachineTakesNoEvents() {
    ScriptedMachine machine = new ScriptedMachine();
    inputs.addCommand(Command.POWER_OFF);
    inputs.addFrame(new byte[60]);
    assertThat(turn(machine)).isEqualTo(RunLoop.Turn.POWERED_OFF);
    assertThat(log).containsExactly(new Control(0, Command.POWER_OFF));
  }

  @Test
  void jumboFrameWaitsForBuffers() {
    ScriptedMachine machine = new ScriptedMachine();
    Recorder recorder = plainRecorder(inputs);
    for (long now = 0; now < 10 * BufferWait.MAX_NANOS; now += 2 * BufferWait.MAX_NANOS) {
      inputs.addFrame(new byte[9000]);
      machine.receiveRoom = 2048;
      assertThat(recorder.next(machine, now)).isNull();
      machine.receiveRoom = 16 * 2048;
      assertThat(recorder.next(machine, now + 1)).isInstanceOf(FrameReceived.class);
    }
  }

  /** The card drops such frames. */
  @Test
  void framesThatNeverFitHoldOthersOnlyOnce() {
    ScriptedMachine machine = new ScriptedMachine();
    machine.receiveRoom = 2048;
    Recorder recorder = plainRecorder(inputs);
    IntStream.of(9000, 60, 9000, 60).forEach(bytes -> inputs.addFrame(new byte[bytes]));
    assertThat(recorder.next(machine, 5)).isNull();
    long due = recorder.timerDue(machine);
    assertThat(due).isEqualTo(5 + BufferWait.MAX_NANOS);
    for (int i = 0; i < 4; i++) {
      assertThat(recorder.next(machine, due)).isInstanceOf(FrameReceived.class);
    }
    assertThat(recorder.timerDue(machine)).isEqualTo(Long.MAX_VALUE);
  }

  /** Frame 1 causes an exception, and frame 2 a result that the card would refuse. */
  @Test
  void bugInJoiningCostsItsFrameAndOneLine() {
    List<Note> notes = new ArrayList<>();
    InputQueue faulty =
        new InputQueue(
            notes::add,
            (frames, room) -> {
              if (frames.element()[0] == 1) {
                throw new IndexOutOfBoundsException("planted");
              }
              byte[] frame = frames.remove();
              return new LargeFrame(frame, frame[0] == 2 ? 1448 : 0);
            });
    IntStream.of(0, 1, 2, 3).forEach(number -> faulty.addFrame(new byte[] {(byte) number}));
    ScriptedMachine machine = new ScriptedMachine();
    Recorder recorder = plainRecorder(faulty);
    assertThat(Stream.generate(() -> recorder.next(machine, 0)).takeWhile(Objects::nonNull))
        .extracting(event -> (int) ((FrameReceived) event).frame()[0])
        .containsExactly(0, 3);
    assertThat(notes)
        .singleElement()
        .extracting(Note::text)
        .asString()
        .contains("for the guest", "planted", "bug in vmft");
  }

  @Test
  void operatorLearnsOfFramesThatFindNoRoomInQueue() {
    List<Note> notes = new ArrayList<>();
    InputQueue full = new InputQueue(notes::add);
    IntStream.range(0, InputQueue.MAX_FRAMES + 999).forEach(i -> full.addFrame(new byte[60]));
    assertThat(notes)
        .hasSize(3)
        .last()
        .extracting(Note::text)
        .asString()
        .contains("(100 so far): 4096 frames wait");
  }

  @Test
  void smallEventsDoNotHoldReplicaAtOneStop() {
    ScriptedMachine machine = new ScriptedMachine();
    inputs.addConsoleBytes(new byte[60_000]);
    machine.stopAfter(10);
    turn(machine);
    assertThat(log).hasSize(1024);
  }

  private Recorder plainRecorder(InputQueue from) {
    return new Recorder(
        from, new GuestClock(0, 0), byte[]::new, entry -> new LogPosition(0), digests, 0);
  }

  @Test
  void logOfOneStopFitsIntoAFrame() {
    ScriptedMachine machine = new ScriptedMachine();
    IntStream.range(0, 100).forEach(i -> inputs.addFrame(new byte[60_000]));
    machine.stopAfter(10);
    turn(machine);
    assertThat(log).hasSize(2).allMatch(FrameReceived.class::isInstance);
    machine.stopAfter(10);
    turn(machine);
    assertThat(log).hasSize(4);
  }

  @Test
  void excessFramesAreDropped() {
    IntStream.range(0, 5000).forEach(i -> inputs.addFrame(new byte[60]));
    assertThat(Stream.generate(inputs.frames::poll).takeWhile(Objects::nonNull))
        .hasSize(InputQueue.MAX_FRAMES);
  }

  @Test
  void largeFramesFillQueueSoonerAndLeaveRoomWhenTaken() {
    byte[] large = new byte[1 << 16];
    IntStream.range(0, 200).forEach(i -> inputs.addFrame(large));
    inputs.frames.remove();
    inputs.addFrame(large);
    assertThat(inputs.frames).hasSize(InputQueue.MAX_FRAME_BYTES / large.length);
  }

  @Test
  void excessCommandsAreDropped() {
    IntStream.range(0, 100).forEach(i -> inputs.addCommand(Command.RESET));
    assertThat(Stream.generate(inputs.commands::poll).takeWhile(Objects::nonNull))
        .hasSize(InputQueue.MAX_COMMANDS);
  }

  /** A host that stalls must not make a timer expire right after the guest has set it. */
  @Test
  void overdueTimerExpiresOnlyAfterGuestCouldRun() {
    ScriptedMachine machine = new ScriptedMachine();
    machine.setTimer(10_000);
    Recorder events =
        new Recorder(inputs, new GuestClock(0, 0), byte[]::new, this::append, digests, 0);
    RunLoop loop = new RunLoop(machine, events, (output, entry) -> {});
    long afterStall = TimeUnit.SECONDS.toNanos(1);
    loop.turn(afterStall, Long.MAX_VALUE);
    assertThat(log).isEmpty();
    assertThat(machine.count()).isEqualTo(1_000);
    machine.stopAfter(100);
    loop.turn(afterStall, Long.MAX_VALUE);
    assertThat(log).containsExactly(new LogEntry.TimerExpired(1_000));
  }

  @Test
  void digestIsRecordedAtFirstStopAfterItsCountBeforeEvents() {
    digests = DigestSchedule.every(10);
    ScriptedMachine machine = new ScriptedMachine().plain(7).plain(7).plain(7);
    GuestClock clock = new GuestClock(0, 0);
    machine.answerLive(clock);
    Recorder events = new Recorder(inputs, clock, byte[]::new, this::append, digests, 0);
    RunLoop loop = new RunLoop(machine, events, (output, entry) -> {});
    loop.turn(0, Long.MAX_VALUE);
    inputs.addConsoleBytes(new byte[] {'x'});
    loop.turn(0, Long.MAX_VALUE);
    assertThat(log.get(0)).isInstanceOf(StateDigested.class);
    assertThat(log.get(1)).isInstanceOf(ConsoleInput.class);
    assertThat(log).extracting(LogEntry::count).containsExactly(14L, 14L);
    events.recordLastDigest(machine);
    assertThat(log.get(2)).matches(entry -> entry instanceof StateDigested d && d.full());
  }

  @Test
  void replayReachesTheRecordedState() {
    ScriptedMachine live = script(new ScriptedMachine());
    for (int i = 0; i < 12; i++) {
      inputs.addConsoleBytes(new byte[] {(byte) i});
      live.stopAfter(1 + 7 * i % 13);
      turn(live);
    }
    ScriptedMachine replayed = script(new ScriptedMachine(3));
    Replayer replayer = new Replayer(LogPosition.START, DigestCheck::strict);
    log.forEach(replayer::receive);
    replayer.extendHorizon(live.count());
    RunLoop loop = new RunLoop(replayed, replayer, (output, entry) -> {});
    while (loop.turn(0, Long.MAX_VALUE) == RunLoop.Turn.RAN) {}
    assertThat(replayer.isReplayed(replayed)).isTrue();
    assertThat(replayed.count()).isEqualTo(live.count());
    assertThat(replayed.digest(true)).isEqualTo(live.digest(true));
  }

  private static ScriptedMachine script(ScriptedMachine machine) {
    for (int i = 0; i < 10; i++) {
      machine.readsClock(3).plain(4).prints(2, "line " + i).readsClock(1).readsClock(6);
    }
    return machine;
  }

  private List<LogEntry.Event> events() {
    return log.stream()
        .filter(LogEntry.Event.class::isInstance)
        .map(LogEntry.Event.class::cast)
        .toList();
  }

  private RunLoop.Turn turn(ScriptedMachine machine) {
    GuestClock clock = new GuestClock(1000, 0);
    if (machine.count() == 0) {
      machine.answerLive(clock);
    }
    Recorder events =
        new Recorder(inputs, clock, byte[]::new, this::append, digests, machine.count());
    return new RunLoop(machine, events, (output, entry) -> outputs.add(entry))
        .turn(0, Long.MAX_VALUE);
  }

  private LogPosition append(LogEntry entry) {
    log.add(entry);
    return new LogPosition(log.size() - 1);
  }
}
