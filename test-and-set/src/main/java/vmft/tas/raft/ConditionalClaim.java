package vmft.tas.raft;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import vmft.tas.Condition;
import vmft.tas.raft.Command.MalformedCommandException;

/**
 * A request for a claim with {@link Condition conditions}. Each server measures silence with its
 * own clock, so only the leader checks them. It then appends the plain claim to the log, which
 * servers of every release understand. Big-endian:
 *
 * <pre>
 * version u8 = 2 | count u8 | count × (machine name | term i64 | seconds u16) | plain request
 * </pre>
 *
 * @param request see {@link Command#encodeRequest}
 */
record ConditionalClaim(List<Condition> conditions, byte[] request) {
  private static final byte VERSION = 2;
  private static final int CONDITION_BYTES = 1 + Command.MAX_NAME_BYTES + Long.BYTES + Short.BYTES;

  ConditionalClaim {
    if (conditions.size() > Condition.MAX_PER_CLAIM) {
      throw new IllegalArgumentException("conditions=" + conditions.size());
    }
  }

  byte[] encode() {
    ByteBuffer out = ByteBuffer.allocate(2 + conditions.size() * CONDITION_BYTES + request.length);
    out.put(VERSION).put((byte) conditions.size());
    for (Condition condition : conditions) {
      Command.putName(out, "machine", condition.machine(), 1);
      out.putLong(condition.term()).putShort((short) condition.silence().toSeconds());
    }
    return remaining(out.put(request).flip());
  }

  /** Any other request is one without conditions. */
  static ConditionalClaim decode(byte[] bytes) throws MalformedCommandException {
    if (bytes.length < 2 || bytes[0] != VERSION) {
      return new ConditionalClaim(List.of(), bytes);
    }
    ByteBuffer in = ByteBuffer.wrap(bytes).position(1);
    int count = Byte.toUnsignedInt(in.get());
    if (count > Condition.MAX_PER_CLAIM) {
      throw new MalformedCommandException(
          "expected at most " + Condition.MAX_PER_CLAIM + " conditions, found " + count);
    }
    try {
      List<Condition> conditions = new ArrayList<>();
      while (conditions.size() < count) {
        conditions.add(
            new Condition(
                Command.getName(in, "machine", 1),
                in.getLong(),
                Duration.ofSeconds(Short.toUnsignedInt(in.getShort()))));
      }
      return new ConditionalClaim(conditions, remaining(in));
    } catch (BufferUnderflowException e) {
      throw new MalformedCommandException("expected " + count + " conditions, found fewer");
    }
  }

  private static byte[] remaining(ByteBuffer in) {
    byte[] bytes = new byte[in.remaining()];
    in.get(bytes);
    return bytes;
  }
}
