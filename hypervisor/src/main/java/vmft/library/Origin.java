package vmft.library;

import java.io.IOException;
import java.nio.file.Path;
import java.util.UUID;
import vmft.api.MachineException;
import vmft.api.MachineException.Reason;
import vmft.core.Version;
import vmft.image.GuestFiles;
import vmft.log.MachineIdentity;
import vmft.replay.MachineSnapshot;
import vmft.snapshot.Checkpoint;
import vmft.store.ImageIdentity;
import vmft.store.SnapshotFile;
import vmft.trace.TraceException;
import vmft.trace.TraceHeader;

/**
 * What snapshots and traces say about a machine.
 *
 * @param files with absolute paths
 */
public record Origin(MachineIdentity machine, GuestFiles files) {

  /** Writes a snapshot, and returns the origin of a machine that starts from it. */
  Origin save(Path file, Checkpoint at, MachineSnapshot state) {
    String id = UUID.randomUUID().toString();
    try {
      SnapshotFile.write(file, id, machine, files.text(), at, state);
    } catch (IOException e) {
      Failures.requireNoInterrupt();
      throw new MachineException(
          Reason.BAD_INPUT,
          "snapshot %s cannot be written: %s".formatted(file, TraceException.reason(e)),
          e);
    }
    return new Origin(
        ImageIdentity.startingFrom(id, machine), files.withSnapshot(file.toAbsolutePath()));
  }

  TraceHeader traceHeader() {
    return new TraceHeader(
        Version.ofTheBuild(),
        machine,
        TraceHeader.Role.UNPROTECTED,
        System.currentTimeMillis(),
        files.text());
  }
}
