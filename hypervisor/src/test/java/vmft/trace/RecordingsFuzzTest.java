package vmft.trace;

import static vmft.testing.Fuzzing.accepts;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import vmft.core.Checksum;
import vmft.core.VmftException;
import vmft.image.BadImageException;
import vmft.log.EntryCodec;
import vmft.log.EntryDecoder;
import vmft.log.LogEntry;
import vmft.log.LogEntry.Command;
import vmft.log.LogPosition;
import vmft.log.MachineIdentity;
import vmft.log.MalformedDataException;
import vmft.log.RandomEntries;
import vmft.machine.Machine;
import vmft.machine.MachineConfig;
import vmft.playback.OfflineReplay;
import vmft.replay.DivergenceException;
import vmft.replay.MachineSnapshot;
import vmft.riscv64.boot.RiscvImages;
import vmft.setup.TestGuests;
import vmft.snapshot.Checkpoint;
import vmft.store.SnapshotFile;
import vmft.store.TraceCheckpoints;
import vmft.testing.FuzzTarget;
import vmft.testing.Fuzzing;
import vmft.testing.Seed;
import vmft.testing.Steps;

/**
 * Traces, their checkpoints and saved machines, with valid checksums; and replays of forged logs.
 */
@Tag("slow")
final class RecordingsFuzzTest implements FuzzTarget {
  private static final MachineConfig CONFIG = MachineConfig.DEFAULT.withMemoryMiB(4);

  /**
   * The size of the header of a trace's sections and a snapshot's parts: kind, length and checksum.
   */
  private static final int SECTION_HEADER = 9;

  private static final int SNAPSHOT_PREAMBLE = 20;
  private static final int CHECKPOINTS_PREAMBLE = 20;
  private static final int CHECKPOINT_HEAD = 36;
  private static final int TURNS = 200;

  /** Reads the clock, prints a byte of it, and waits. */
  private static final int[] CODE = {
    0x1000_02b7, // lui t0, UART
    0xc010_2373, // again: rdtime t1
    0x0062_8023, // sb t1, 0(t0)
    0x1050_0073, // wfi
    0xff5f_f06f, // j again
  };

  private final Path folder = Fuzzing.folder();
  private final Path trace = folder.resolve("trace");
  private final Path snapshot = folder.resolve("snapshot");

  @Test
  void survivesDamagedSequences() throws Exception {
    Fuzzing.briefly(this, 150);
  }

  @Override
  public List<String> aims() {
    return List.of(
        "vmft.trace.TraceReader",
        "vmft.trace.TraceBlock",
        "vmft.trace.TraceHeader",
        "vmft.trace.TraceSection",
        "vmft.store.",
        "vmft.snapshot.SnapshotReader",
        "vmft.snapshot.Part",
        "vmft.replay.Replayer");
  }

  @Override
  public List<byte[]> seeds() throws Exception {
    List<LogEntry> log =
        List.of(
            new LogEntry.Control(0, Command.CHECKPOINT),
            new LogEntry.ConsoleInput(0, 'a'),
            new LogEntry.ClockRead(1, 'x'),
            new LogEntry.OutputProduced(
                4, LogEntry.OutputKind.CONSOLE, 1, Checksum.of(new byte[] {'x'})),
            new LogEntry.Control(4, Command.RESET),
            new LogEntry.Control(4, Command.POWER_OFF),
            new LogEntry.PoweredOff(4));
    Traces.write(trace, log);
    try (Machine machine = machine();
        TraceCheckpoints.Writer checkpoints = new TraceCheckpoints.Writer(trace, Traces.HEADER)) {
      MachineIdentity identity = Traces.HEADER.identity().withConfiguration(CONFIG.canonicalText());
      SnapshotFile.write(snapshot, identity, "guest.elf", machine);
      try (MachineSnapshot state = machine.snapshot()) {
        checkpoints.write(LogPosition.START, new Checkpoint(0, 0, 0), state);
      }
    }
    byte[] saved = Files.readAllBytes(snapshot);
    int parts = SNAPSHOT_PREAMBLE + ByteBuffer.wrap(saved).getInt(12);
    return List.of(
        new Seed()
            .pick(0)
            .bytes(Files.readAllBytes(trace))
            .number(4)
            .bytes(Files.readAllBytes(TraceCheckpoints.beside(trace)))
            .build(),
        new Seed()
            .pick(1)
            .bytes(Arrays.copyOf(saved, parts))
            .bytes(Arrays.copyOfRange(saved, parts, saved.length))
            .build(),
        new Seed().pick(2).bytes(EntryCodec.pack(log)).build(),
        new Seed().pick(2).bytes(EntryCodec.pack(new RandomEntries(1).next(10))).build());
  }

  private static Machine machine() throws BadImageException {
    ByteBuffer code = ByteBuffer.allocate(4 * CODE.length).order(ByteOrder.LITTLE_ENDIAN);
    code.asIntBuffer().put(CODE);
    return new Machine(
        CONFIG, RiscvImages.parse("code", code.array(), CONFIG.imageRange()), TestGuests.ENGINE);
  }

  @Override
  public void run(Steps steps) throws Exception {
    switch (steps.pick(3)) {
      case 0 -> accepts(IOException.class, () -> readTrace(steps));
      case 1 -> accepts(VmftException.class, () -> restoreSnapshot(steps));
      default -> replay(steps.bytes());
    }
  }

  private void readTrace(Steps steps) throws Exception {
    Files.write(trace, withChecksums(steps.bytes(), TraceHeader.PREAMBLE_BYTES));
    long place = steps.number() & Long.MAX_VALUE;
    byte[] file = withChecksums(steps.bytes(), CHECKPOINTS_PREAMBLE + CHECKPOINT_HEAD);
    putChecksum(
        file,
        CHECKPOINTS_PREAMBLE + CHECKPOINT_HEAD - 4,
        CHECKPOINTS_PREAMBLE,
        CHECKPOINT_HEAD - 4);
    Files.write(TraceCheckpoints.beside(trace), file);
    try (TraceReader reader = TraceReader.open(trace)) {
      Traces.readAll(reader);
      for (TraceReader.Cursor cursor :
          List.of(reader.fromCount(place), reader.fromPosition(new LogPosition(place)))) {
        while (cursor.hasNext()) {
          cursor.next();
        }
      }
      TraceCheckpoints checkpoints = TraceCheckpoints.of(reader);
      if (!checkpoints.all().isEmpty()) {
        try (Machine machine = machine()) {
          checkpoints.restore(checkpoints.all().size() - 1, machine);
        }
      }
    }
  }

  private void restoreSnapshot(Steps steps) throws Exception {
    byte[] header = steps.bytes();
    if (header.length >= SNAPSHOT_PREAMBLE) {
      ByteBuffer.wrap(header).putInt(12, header.length - SNAPSHOT_PREAMBLE);
      putChecksum(header, 16, SNAPSHOT_PREAMBLE, header.length - SNAPSHOT_PREAMBLE);
    }
    Files.write(snapshot, header);
    Files.write(snapshot, withChecksums(steps.bytes(), 0), StandardOpenOption.APPEND);
    SnapshotFile file = SnapshotFile.open(snapshot);
    file.description().toSection();
    try (Machine machine = machine()) {
      file.restore(machine);
    }
  }

  /** A log that does not fit the machine must end as a divergence. */
  private void replay(byte[] packed) throws Exception {
    EntryDecoder decoder = new EntryDecoder(packed);
    List<LogEntry> log = new ArrayList<>();
    boolean valid = true;
    while (valid && decoder.hasNext()) {
      valid = accepts(MalformedDataException.class, () -> log.add(decoder.next()));
    }
    Traces.write(trace, log);
    try (TraceReader reader = TraceReader.open(trace);
        OfflineReplay replay = new OfflineReplay(machine(), reader)) {
      accepts(
          DivergenceException.class,
          () -> {
            boolean more = true;
            for (int turn = 0; more && turn < TURNS; turn++) {
              more = replay.turn(replay.machine().count() + 1000);
            }
          });
    }
  }

  /** Corrects the checksums of all complete sections from an offset on. */
  private static byte[] withChecksums(byte[] file, int offset) {
    ByteBuffer bytes = ByteBuffer.wrap(file);
    for (int at = offset; at + SECTION_HEADER <= file.length; ) {
      int length = bytes.getInt(at + 1);
      if (length < 0 || length > file.length - at - SECTION_HEADER) {
        break;
      }
      bytes.putInt(
          at + 5, Checksum.of(bytes.slice(at, 5), bytes.slice(at + SECTION_HEADER, length)));
      at += SECTION_HEADER + length;
    }
    return file;
  }

  private static void putChecksum(byte[] file, int at, int from, int length) {
    if (Math.max(at + Integer.BYTES, from + length) <= file.length) {
      ByteBuffer.wrap(file).putInt(at, Checksum.of(ByteBuffer.wrap(file, from, length)));
    }
  }

  @Override
  public void close() throws IOException {
    Fuzzing.delete(folder);
  }
}
