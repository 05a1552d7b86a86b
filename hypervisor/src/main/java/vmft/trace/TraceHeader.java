package vmft.trace;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.InvalidProtocolBufferException;
import java.nio.ByteBuffer;
import vmft.core.Processor;
import vmft.log.IdentityCodec;
import vmft.log.MachineIdentity;
import vmft.log.MalformedDataException;
import vmft.trace.wire.TraceProto;

/**
 * The start of a trace file: what ran, and what a replay needs to run it again.
 *
 * @param vmftVersion version and commit of the program that wrote the file; that release can replay
 *     it
 * @param identity the machine; a replay needs the same image, configuration and engine
 * @param role of the replica when it started the file
 * @param startedAtMillis wall clock when the file was started, in milliseconds since 1970 UTC
 * @param guestFiles where the writer found the guest's files, one per line. A replay looks there
 *     first, and checks the digest.
 * @param processor that of the writer's host; empty in traces of releases up to 1.2
 */
public record TraceHeader(
    String vmftVersion,
    MachineIdentity identity,
    Role role,
    long startedAtMillis,
    String guestFiles,
    String processor) {
  /** Increased by every change an older reader cannot ignore. */
  private static final int FORMAT_VERSION = 2;

  /** The format of releases up to 1.1, which has no marks. */
  private static final int OLDEST_FORMAT_VERSION = 1;

  static final byte[] MAGIC = "vmftrace".getBytes(US_ASCII);

  /** Magic bytes and format version. */
  static final int PREAMBLE_BYTES = MAGIC.length + Integer.BYTES;

  /** The role of a replica when it started its trace. */
  public enum Role {
    /** A machine that never had a backup. */
    UNPROTECTED,
    PRIMARY,
    /**
     * The trace of a backup. After a takeover, the same file continues with what it has recorded
     * itself.
     */
    BACKUP
  }

  /** The header of a trace that this host writes. */
  public TraceHeader(
      String vmftVersion,
      MachineIdentity identity,
      Role role,
      long startedAtMillis,
      String guestFiles) {
    this(vmftVersion, identity, role, startedAtMillis, guestFiles, Processor.name());
  }

  static ByteBuffer preamble() {
    return ByteBuffer.allocate(PREAMBLE_BYTES).put(MAGIC).putInt(FORMAT_VERSION).flip();
  }

  static void checkPreamble(ByteBuffer start) throws MalformedDataException {
    int mismatch = preamble().mismatch(start);
    if (start.remaining() < PREAMBLE_BYTES || (mismatch >= 0 && mismatch < MAGIC.length)) {
      throw new MalformedDataException("not a vmft trace file");
    }
    int format = start.getInt(MAGIC.length);
    if (format < OLDEST_FORMAT_VERSION || format > FORMAT_VERSION) {
      throw new MalformedDataException(
          String.format(
              "expected trace format %d to %d, found %d; read it with the vmft version that wrote it",
              OLDEST_FORMAT_VERSION, FORMAT_VERSION, format));
    }
  }

  TraceSection toSection() {
    byte[] body =
        TraceProto.TraceHeader.newBuilder()
            .setVmftVersion(vmftVersion)
            .setPairing(IdentityCodec.encode(identity))
            .setRole(TraceProto.TraceHeader.Role.valueOf(role.name()))
            .setStartedAtMillis(startedAtMillis)
            .setGuestFiles(guestFiles)
            .setProcessor(processor)
            .build()
            .toByteArray();
    return new TraceSection(TraceSection.Kind.HEADER, ByteBuffer.wrap(body));
  }

  static TraceHeader fromSection(TraceSection section) throws MalformedDataException {
    TraceProto.TraceHeader header;
    try {
      header = TraceProto.TraceHeader.parseFrom(section.body().duplicate());
    } catch (InvalidProtocolBufferException e) {
      throw new MalformedDataException("header is not valid");
    }
    Role role =
        switch (header.getRole()) {
          case UNPROTECTED -> Role.UNPROTECTED;
          case PRIMARY -> Role.PRIMARY;
          case BACKUP -> Role.BACKUP;
          case UNKNOWN, UNRECOGNIZED ->
              throw new MalformedDataException("header has an unknown role");
        };
    return new TraceHeader(
        header.getVmftVersion(),
        IdentityCodec.decode(header.getPairing()),
        role,
        header.getStartedAtMillis(),
        header.getGuestFiles(),
        header.getProcessor());
  }
}
