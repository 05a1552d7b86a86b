package vmft.inspect;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import vmft.log.LogEntry;
import vmft.log.LogEntry.Command;
import vmft.log.LogEntry.SeedRead;
import vmft.machine.Machine;
import vmft.replay.DigestSchedule;
import vmft.replica.Input;
import vmft.replica.LiveStart;
import vmft.replica.runtime.CheckpointSaver;
import vmft.replica.runtime.NetworkInput;
import vmft.replica.runtime.RunningReplica;
import vmft.replica.runtime.World;
import vmft.riscv64.RiscvEngine;
import vmft.setup.TestGuests;
import vmft.store.TraceCheckpoints;
import vmft.trace.TraceHeader;
import vmft.trace.TraceReader;
import vmft.trace.TraceWriter;

/** Creates traces: of real guests, and falsified ones. */
public final class Recordings {
  /** Ends a guest that hangs. CI gives some of these tests only its idle time. */
  private static final Duration TIMEOUT = Duration.ofMinutes(30);

  private static final long SEED = 7;

  private Recordings() {}

  /** Records a guest live until it switches off. */
  public static Path record(Path image, DigestSchedule digests, Path trace) {
    return record(image, TestGuests.ENGINE, digests, trace);
  }

  /** Records a guest, and switches it off if it takes longer than this. */
  public static Path record(Path image, Duration timeout, Path trace) {
    return record(image, TestGuests.ENGINE, DigestSchedule.OFF, timeout, trace);
  }

  static Path record(Path image, RiscvEngine.Factory engine, DigestSchedule digests, Path trace) {
    return record(image, engine, digests, TIMEOUT, trace);
  }

  private static Path record(
      Path image,
      RiscvEngine.Factory engine,
      DigestSchedule digests,
      Duration timeout,
      Path trace) {
    try (Machine machine = TestGuests.machine(image, engine)) {
      TraceHeader header = TestGuests.header(image, machine);
      try (TraceWriter writer = TraceWriter.create(trace, header, Recordings::fail)) {
        long epochNanos = header.identity().powerOnEpochNanos();
        new LiveRecording(digests, TestGuests.CONFIG.mac(), SEED, timeout)
            .run(machine, epochNanos, writer::append);
      }
      return trace;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  /**
   * Records a guest until it has so many checkpoints, each behind 20 ms or more, and switches it
   * off.
   */
  public static Path recordWithCheckpoints(Path image, int checkpoints, Path trace) {
    try (Machine machine = TestGuests.machine(image)) {
      TraceHeader header = TestGuests.header(image, machine);
      long epochNanos = header.identity().powerOnEpochNanos();
      CheckpointSaver saver = new CheckpointSaver(trace, header, Recordings::fail);
      try (TraceWriter writer = TraceWriter.create(trace, header, Recordings::fail);
          RunningReplica replica =
              RunningReplica.unprotected(
                  LiveStart.powerOn(machine, saver.andThen(writer::append)),
                  epochNanos,
                  DigestSchedule.every(1_000_000),
                  World.withoutNetwork(bytes -> {}),
                  new NetworkInput(),
                  milestone -> {})) {
        if (checkpoints > 0) {
          saver.start(replica, Duration.ofMillis(20));
        }
        while (!replica.awaitEnd(Duration.ofMillis(10))) {
          try (TraceReader reader = TraceReader.open(trace)) {
            if (TraceCheckpoints.of(reader).all().size() >= checkpoints) {
              replica.input(new Input.Operator(Command.POWER_OFF));
            }
          }
        }
      }
      return trace;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  /** Runs a guest live with random input until it switches off. */
  static void runLive(
      Machine machine, DigestSchedule digests, long epochNanos, Consumer<LogEntry> log)
      throws InterruptedException {
    new LiveRecording(digests, TestGuests.CONFIG.mac(), SEED, TIMEOUT)
        .run(machine, epochNanos, log);
  }

  /** Writes a trace with these entries. */
  public static Path write(TraceHeader header, List<LogEntry> entries, Path trace)
      throws IOException {
    try (TraceWriter writer = TraceWriter.create(trace, header, Recordings::fail)) {
      entries.forEach(writer::append);
    }
    return trace;
  }

  public static List<LogEntry> entries(Path trace) throws IOException {
    List<LogEntry> entries = new ArrayList<>();
    try (TraceReader reader = TraceReader.open(trace)) {
      TraceReader.Cursor cursor = reader.fromStart();
      while (cursor.hasNext()) {
        entries.add(cursor.next());
      }
    }
    return entries;
  }

  /**
   * Copies a trace, but flips a bit in the first random number read after a count. The checksums of
   * the copy are valid.
   *
   * @return the count of the changed read
   */
  public static long withWrongSeed(Path trace, long after, Path changed) throws IOException {
    List<LogEntry> entries = entries(trace);
    int index = 0;
    while (!(entries.get(index) instanceof SeedRead seed && seed.count() > after)) {
      index++;
    }
    SeedRead read = (SeedRead) entries.get(index);
    entries.set(index, new SeedRead(read.count(), read.bits() ^ 1));
    write(headerOf(trace), entries, changed);
    return read.count();
  }

  /** Copies a trace file with changed bytes. */
  public static Path withBytes(Path trace, UnaryOperator<byte[]> change, Path changed)
      throws IOException {
    return Files.write(changed, change.apply(Files.readAllBytes(trace)));
  }

  public static TraceHeader headerOf(Path trace) throws IOException {
    try (TraceReader reader = TraceReader.open(trace)) {
      return reader.header();
    }
  }

  private static void fail(String fault) {
    throw new AssertionError(fault);
  }
}
