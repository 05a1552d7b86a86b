package vmft.library;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.nio.file.Path;
import vmft.api.MachineLoader;
import vmft.api.Replay;
import vmft.api.VirtualMachine;
import vmft.core.MachineId;
import vmft.image.GuestFiles;
import vmft.machine.Board;
import vmft.machine.Machine;
import vmft.playback.OtherRelease;
import vmft.playback.TracedMachine;
import vmft.setup.Engine;
import vmft.store.SnapshotFile;
import vmft.trace.TraceHeader;
import vmft.trace.TraceReader;

/** Creates the machine of a snapshot or a trace. */
public final class Loader extends Setup<MachineLoader> implements MachineLoader {
  private Path source;
  private Path origin;

  /** Uses the JIT engine, which needs no file outside the jars. */
  public Loader() {
    this(Engine.DEFAULT.factory());
  }

  public Loader(Board.Factory engines) {
    super(engines);
  }

  @Override
  public MachineLoader file(Path file) {
    source = requireNonNull(file, "file");
    return this;
  }

  @Override
  public MachineLoader snapshot(Path file) {
    origin = requireNonNull(file, "file");
    return this;
  }

  @Override
  MachineLoader self() {
    return this;
  }

  @Override
  public VirtualMachine restore() {
    Failures.requireOnDisk(source);
    requireOneClock();
    if (TraceReader.isTrace(source)) {
      throw Failures.badInput("%s: expected a snapshot, found a trace; call replay", source);
    }
    if (origin != null) {
      throw Failures.badInput("snapshot names the start of a trace; leave it out for restore");
    }
    return Failures.translating(() -> {
      SnapshotFile saved = SnapshotFile.open(source);
      TraceHeader description = saved.description();
      TracedMachine traced = traced(description);
      Machine machine = create(traced);
      MachineId copy = MachineId.create(description.identity().machine().name());
      Origin start = new Origin(saved.identity(copy, machine.engineIdentity()), traced.files());
      LiveMachine live = live(machine, start, saved.at().guestTicks(), traced.disk());
      if (machine.hasRemoteDisk()) {
        live.close();
        throw Failures.badInput(
            "%s: expected a machine with a disk image, found a disk on a server", source);
      }
      return live.forProgram();
    });
  }

  @Override
  public Replay replay() {
    Failures.requireOnDisk(source);
    if (realTime || seed != null) {
      throw Failures.badInput(
          "a replay takes times and random numbers from its trace; leave out seed and realTime");
    }
    if (SnapshotFile.isSnapshot(source)) {
      throw Failures.badInput("%s: expected a trace, found a snapshot; call restore", source);
    }
    return Failures.translating(() -> {
      TraceReader trace = TraceReader.open(source);
      try {
        TracedMachine traced = traced(trace.header());
        Machine machine = create(traced);
        String recorded = trace.header().identity().engine();
        String found = machine.engineIdentity();
        if (Engine.of(recorded) == Engine.of(found) && !recorded.equals(found)) {
          Failures.closeAll(machine, traced.disk());
          throw new OtherRelease(source, trace.header());
        }
        return OneCall.into(
            Replay.class, new TraceReplay(machine, trace, traced.disk(), deviceNames()));
      } catch (IOException | RuntimeException e) {
        Failures.closeAll(trace);
        throw e;
      }
    });
  }

  private TracedMachine traced(TraceHeader header) {
    GuestFiles named = folder().files().withSnapshot(origin);
    TracedMachine traced =
        TracedMachine.of(
            source, header, named, new TracedMachine.Caller(deviceNames(), Loader::methodFor));
    if (disk != null && traced.disk() == null) {
      throw Failures.badInput("%s: the machine had no disk image; leave out disk", source);
    }
    return traced;
  }

  private static String methodFor(String option) {
    return "MachineLoader."
        + (option.equals("kernel") || option.equals("image") ? "guest" : option);
  }

  private Machine create(TracedMachine traced) {
    try {
      return traced.create(engines, takeDevices());
    } catch (RuntimeException e) {
      Failures.closeAll(traced.disk());
      throw e;
    }
  }
}
