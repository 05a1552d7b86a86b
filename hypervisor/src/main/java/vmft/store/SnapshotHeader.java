package vmft.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.DataInput;
import java.io.IOException;
import vmft.core.Checksum;
import vmft.device.StateWriter;
import vmft.image.GuestFiles;
import vmft.json.Json;
import vmft.log.MachineIdentity;
import vmft.log.MalformedDataException;
import vmft.machine.MachineConfig;
import vmft.snapshot.Checkpoint;

/**
 * What precedes the parts in a snapshot file, and in a checkpoint of a store: magic number, format
 * version, then these fields in JSON. {@link vmft.snapshot} describes the parts.
 *
 * <pre>
 *   "vmftsnap" (8) | format version (4) | length of the JSON (4) | its CRC32C (4) | JSON | parts
 * </pre>
 *
 * <p>Readers ignore unknown fields, so a new one needs no new version unless older releases must
 * refuse the file. Old files lack it, so {@code isComplete} must not require it.
 *
 * @param id distinguishes the snapshot from all others. In a store it is the name of the file.
 * @param guestFiles where the writer found the guest
 * @param onlyChanges true if the parts continue an earlier checkpoint; otherwise null
 * @param console null outside a store
 */
public record SnapshotHeader(
    String id,
    String vmft,
    long savedAtMillis,
    MachineIdentity machine,
    String guestFiles,
    Checkpoint at,
    Boolean onlyChanges,
    ConsoleTail console) {

  static final long MAGIC = 0x766d_6674_736e_6170L; // "vmftsnap"

  /**
   * Increment it when a machine saves more than before, so that older versions refuse the file. A
   * restored machine takes the reset value for what an older file lacks.
   */
  private static final int FORMAT_VERSION = 3;

  private static final int MAX_BYTES = 1 << 20;

  /** Describes a whole machine, as this release saves it. */
  static SnapshotHeader of(
      String id,
      String release,
      long millis,
      MachineIdentity machine,
      String guestFiles,
      Checkpoint at) {
    return new SnapshotHeader(
        id,
        release,
        millis,
        ImageIdentity.startingFrom(null, machine),
        GuestFiles.parse(guestFiles).withSnapshot(null).text(),
        at,
        null,
        null);
  }

  SnapshotHeader inStore(boolean full, ConsoleTail tail) {
    return new SnapshotHeader(
        id, vmft, savedAtMillis, machine, guestFiles, at, full ? null : true, tail.shortened());
  }

  byte[] encode() {
    byte[] json = Json.line(this).getBytes(UTF_8);
    return new StateWriter()
        .putLong(MAGIC)
        .putInt(FORMAT_VERSION)
        .putInt(json.length)
        .putInt(Checksum.of(json))
        .putBytes(json)
        .toBytes();
  }

  static SnapshotHeader read(DataInput in) throws IOException, MalformedDataException {
    if (in.readLong() != MAGIC) {
      throw new MalformedDataException("it is no saved machine");
    }
    int version = in.readInt();
    if (version < 1 || version > FORMAT_VERSION) {
      throw new MalformedDataException(
          "expected format 1 to "
              + FORMAT_VERSION
              + ", found "
              + version
              + "; use the vmft version that wrote it");
    }
    int length = in.readInt();
    int checksum = in.readInt();
    byte[] json = new byte[Math.max(0, Math.min(length, MAX_BYTES))];
    in.readFully(json);
    if (json.length != length || Checksum.of(json) != checksum) {
      throw new MalformedDataException("the header is damaged");
    }
    return Json.read(new String(json, UTF_8), SnapshotHeader.class)
        .filter(SnapshotHeader::isComplete)
        .orElseThrow(() -> new MalformedDataException("the header is not valid"));
  }

  /** Checks only the fields of version 1, because old files lack those added since. */
  private boolean isComplete() {
    return id != null
        && vmft != null
        && machine != null
        && machine.machine() != null
        && machine.imageDigest() != null
        && machine.configuration() != null
        && machine.engine() != null
        && guestFiles != null
        && at != null;
  }

  /**
   * The saved machine, as one of this version.
   *
   * @throws IllegalArgumentException with one line if this version cannot continue it
   */
  public MachineIdentity continued() {
    return machine.withConfiguration(MachineConfig.continued(machine.configuration()));
  }
}
