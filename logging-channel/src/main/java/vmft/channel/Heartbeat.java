package vmft.channel;

import com.google.protobuf.InvalidProtocolBufferException;
import java.nio.ByteBuffer;
import java.util.Optional;
import vmft.channel.wire.ChannelProto;
import vmft.core.Checksum;
import vmft.core.Term;
import vmft.log.MachineIdentity;

/**
 * A sign of life. Replicas exchange heartbeats over UDP, independently of the log, and suspect a
 * partner that falls silent. The receiver ignores heartbeats of other machines or terms.
 *
 * @param term as in {@link MachineIdentity}
 * @param sequence increases by one with each heartbeat from the same sender
 * @param backup tells two backups apart; {@link ReplicaId#NONE} from a primary
 */
public record Heartbeat(Term term, Sender sender, long sequence, ReplicaId backup) {
  public Heartbeat(Term term, Sender sender, long sequence) {
    this(term, sender, sequence, ReplicaId.NONE);
  }

  /** The replica that sent a heartbeat. */
  public enum Sender {
    PRIMARY,
    BACKUP
  }

  /** Encodes the datagram: a CRC32C, then the Protobuf message it covers. */
  public byte[] encode() {
    byte[] message =
        ChannelProto.Heartbeat.newBuilder()
            .setMachine(term.machine().name())
            .setTerm(term.number())
            .setSender(ChannelProto.Heartbeat.Sender.valueOf(sender.name()))
            .setSequence(sequence)
            .setBackup(backup.text())
            .build()
            .toByteArray();
    return ByteBuffer.allocate(Integer.BYTES + message.length)
        .putInt(Checksum.of(message))
        .put(message)
        .array();
  }

  /** Decodes a datagram; empty if it is not a valid heartbeat. */
  public static Optional<Heartbeat> decode(ByteBuffer datagram) {
    if (datagram.remaining() < Integer.BYTES || datagram.getInt() != Checksum.of(datagram)) {
      return Optional.empty();
    }
    ChannelProto.Heartbeat message;
    try {
      message = ChannelProto.Heartbeat.parseFrom(datagram);
    } catch (InvalidProtocolBufferException e) {
      return Optional.empty();
    }
    Sender sender =
        switch (message.getSender()) {
          case PRIMARY -> Sender.PRIMARY;
          case BACKUP -> Sender.BACKUP;
          case UNKNOWN, UNRECOGNIZED -> null;
        };
    if (sender == null || message.getTerm() < 1) {
      return Optional.empty();
    }
    Term term = new Term(message.getMachine(), message.getTerm());
    return Optional.of(
        new Heartbeat(term, sender, message.getSequence(), ReplicaId.parse(message.getBackup())));
  }
}
