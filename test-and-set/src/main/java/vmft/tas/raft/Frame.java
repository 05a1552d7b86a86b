package vmft.tas.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.UUID;

/**
 * A request to a server of the arbiter, or its answer. Both ends of a connection first send {@link
 * #HELLO}. Big-endian:
 *
 * <pre>
 * frame:  length of the rest u32 | id u32 | code u8 | Raft group, 16 bytes | body
 * </pre>
 *
 * <p>The same port carries the gRPC of Apache Ratis. With TLS, a client offers {@link #PROTOCOL}
 * (ALPN), and the server looks for that name. A malformed frame ends the connection, and so does a
 * 65th unanswered request. A server declines codes that it does not know, and requests for another
 * group, except GROUP, CALL_BACK, IDENTIFY and EXAMINE.
 *
 * <ul>
 *   <li>GROUP ignores its body; a {@link LinkProbe} sends 2 KiB.
 *   <li>ROLL_CALL has the Raft term i64, the committed index i64, then the machines whose claims
 *       were repeated. A follower in that term that has that entry answers: with the byte 1 if it
 *       needs no heartbeats for 8 s, else with nothing.
 *   <li>The leader answers WATCH with 1 as soon as the range has a new claim, or with 0 after the
 *       time.
 *   <li>EXAMINE has the JSON of {@code Examiner.Question}, and its answer that of {@code
 *       HostReport}.
 * </ul>
 *
 * @param id chosen by the client. Answers repeat it, and arrive in any order.
 * @param code a {@link Kind} in a request, a {@link Status} in an answer
 * @param group that the client means, or that the server is in; {@link #NO_GROUP} for none
 */
record Frame(int id, byte code, UUID group, byte[] body) {
  /** "VFA1". */
  static final int HELLO = 0x56464131;

  /** The name of this protocol in the TLS handshake. No host name has a slash. */
  static final String PROTOCOL = "vmft/arbiter";

  static final UUID NO_GROUP = new UUID(0, 0);

  /** A transaction with all its conditions has less than 5 KiB. */
  static final int MAX_REQUEST_BYTES = 64 << 10;

  /** {@link Mirror#MAX_CLAIMS} claims and the times of a full table have about half of it. */
  static final int MAX_ANSWER_BYTES = 2 << 20;

  private static final int HEADER_BYTES = Integer.BYTES + 1 + 2 * Long.BYTES;

  /** The codes of requests. */
  static final class Kind {
    /** Asks only for the server's Raft group. */
    static final byte GROUP = 1;

    /** A {@link Command}, for the leader. */
    static final byte COMMAND = 2;

    /** The question for a {@link Standing}. */
    static final byte STANDING = 3;

    /** The question of a {@link Mirror}, for the leader. */
    static final byte CHANGES = 4;

    /** A {@link RollCall.Call}, from the leader. */
    static final byte ROLL_CALL = 5;

    /** Milliseconds u16, then the question of a {@link Mirror}; see {@link Watchers}. */
    static final byte WATCH = 6;

    /** Asks whom the server reaches at the client's address; see {@link Callbacks}. */
    static final byte CALL_BACK = 7;

    /** That call. */
    static final byte IDENTIFY = 8;

    /**
     * The question of a {@link QuietFollower} whether the server leads. All but the leader decline
     * it.
     */
    static final byte LEADS = 9;

    /** A question of {@code vmft doctor}, which the arbiter only carries. */
    static final byte EXAMINE = 10;

    private Kind() {}
  }

  /** The codes of answers. */
  static final class Status {
    static final byte DONE = 0;

    /** The body says why. A command may still take effect. */
    static final byte DECLINED = 1;

    private Status() {}
  }

  Frame answer(UUID own, byte[] content) {
    return new Frame(id, Status.DONE, own, content);
  }

  Frame decline(UUID own, String why) {
    return new Frame(id, Status.DECLINED, own, why.getBytes(UTF_8));
  }

  byte[] encode() {
    return ByteBuffer.allocate(Integer.BYTES + HEADER_BYTES + body.length)
        .putInt(HEADER_BYTES + body.length)
        .putInt(id)
        .put(code)
        .putLong(group.getMostSignificantBits())
        .putLong(group.getLeastSignificantBits())
        .put(body)
        .array();
  }

  /** Checks the first field of a frame, before anything is allocated for it. */
  static int length(int announced, int most) throws ProtocolException {
    if (announced < HEADER_BYTES || announced > most) {
      throw new ProtocolException(
          "expected a frame of %d to %d bytes, found %d".formatted(HEADER_BYTES, most, announced));
    }
    return announced;
  }

  /**
   * @param rest as many bytes as a valid {@link #length} announces
   */
  static Frame decode(byte[] rest) {
    ByteBuffer in = ByteBuffer.wrap(rest);
    byte[] body = new byte[rest.length - HEADER_BYTES];
    in.get(HEADER_BYTES, body);
    return new Frame(in.getInt(), in.get(), new UUID(in.getLong(), in.getLong()), body);
  }

  /** Blocks until a whole answer has arrived. */
  static Frame read(DataInputStream in) throws IOException {
    byte[] rest = new byte[length(in.readInt(), MAX_ANSWER_BYTES)];
    in.readFully(rest);
    return decode(rest);
  }
}
