package vmft.tas.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import vmft.core.MachineId;
import vmft.core.MachineId.Reader;
import vmft.core.Term;
import vmft.tas.TestAndSet.Claim;
import vmft.tas.Texts;

/**
 * An entry of the Raft log. Encoded big-endian as
 *
 * <pre>
 * command:  version u8 = 1 | kind u8 = 1 or 2 | claim
 *           version u8 = 1 | kind u8 = 3 | machine name | most u16
 *           version u8 = 1 | kind u8 = 4 | count u8 | count × digest
 * claim:    machine name | number of the term - 1, i64 | claimant name
 * name:     length u8 | UTF-8
 * </pre>
 *
 * A client's request is a command, followed by the key of its machine (16 bytes; zeros if there is
 * none). The leader checks the key, and the log does not contain it.
 */
sealed interface Command {
  byte VERSION = 1;
  int MAX_NAME_BYTES = 255;
  int MAX_BYTES = 2 + 2 * (1 + MAX_NAME_BYTES) + Long.BYTES;

  /** Claims a term, which is won unless another claimant has it. */
  record Set(Claim claim) implements Command {
    static final byte KIND = 1;

    Set(Term term, String claimant) {
      this(new Claim(term, claimant));
    }
  }

  /**
   * Changes nothing, but otherwise it is treated like this claim. An answer shows that a majority
   * can write; see {@link Requests}. It also prepares both ends for the real claim, whose code
   * would otherwise run for the first time while clients wait.
   */
  record Probe(Claim claim) implements Command {
    static final byte KIND = 2;

    /** A probe that fits every client: it names a machine that does not exist. */
    static Probe create() {
      return new Probe(new Claim(new Term(MachineId.create("probe"), 1), "probe"));
    }
  }

  /**
   * Reads won claims, sorted by the names of their machines. Like a probe it is a log entry, so the
   * answer is never out of date. Only for old servers and old clients; see {@link Mirror}.
   *
   * @param from the first name; may be empty, and the machine need not exist
   * @param most 1 to {@link #MAX}
   */
  record Read(String from, int most) implements Command {
    static final byte KIND = 3;

    /** The most claims in one answer. At 520 bytes each, they fit into a message of gRPC. */
    static final int MAX = 1000;

    public Read {
      if (most < 1 || most > MAX) {
        throw new IllegalArgumentException("most=" + most);
      }
    }
  }

  /**
   * Deletes those of these {@link Texts} that no claim names. Only the leader writes it; see {@link
   * Sweeper}.
   */
  record Free(List<String> digests) implements Command {
    static final byte KIND = 4;

    /** The most digests in one entry. That many fit into {@link #MAX_BYTES}. */
    static final int MAX = 32;
  }

  /** The first byte of an answer. */
  enum Reply {
    WON(1),
    LOST(2),
    /** Answers a probe. */
    ALIVE(3),
    /** The replica could not decode the command and changed nothing. */
    REFUSED(4),
    /** The replicas keep the claims of too many machines already. */
    FULL(5),
    /** Answers a read. Claims follow, as in a snapshot. */
    CLAIMS(6);

    final byte code;

    Reply(int code) {
      this.code = (byte) code;
    }

    byte[] bytes() {
      return new byte[] {code};
    }
  }

  /** Bytes that are not a valid command. */
  final class MalformedCommandException extends Exception {
    private static final long serialVersionUID = 1L;

    MalformedCommandException(String message) {
      super(message);
    }
  }

  /**
   * @throws IllegalArgumentException if a name is too long, or empty but in a claim
   */
  default byte[] encode() {
    ByteBuffer out = ByteBuffer.allocate(MAX_BYTES).put(VERSION);
    if (this instanceof Read read) {
      putName(out.put(Read.KIND), "machine", read.from, 0);
      out.putShort((short) read.most);
    } else if (this instanceof Free free) {
      out.put(Free.KIND).put((byte) free.digests.size());
      free.digests.forEach(digest -> out.put(HexFormat.of().parseHex(digest)));
    } else {
      Claim claim = this instanceof Probe probe ? probe.claim : ((Set) this).claim;
      out.put(this instanceof Probe ? Probe.KIND : Set.KIND);
      putName(out, "machine", machine().name(), 1);
      putName(out.putLong(claim.term().number() - 1), "claimant", claim.claimant(), 1);
    }
    return Arrays.copyOf(out.array(), out.position());
  }

  /** Any bytes decode to a command that encodes to the same bytes, or cause an exception. */
  static Command decode(byte[] bytes) throws MalformedCommandException {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    try {
      byte version = in.get();
      if (version != VERSION) {
        throw new MalformedCommandException(
            "expected command version " + VERSION + ", found " + version);
      }
      byte kind = in.get();
      Command command =
          switch (kind) {
            case Set.KIND -> new Set(getClaim(in));
            case Probe.KIND -> new Probe(getClaim(in));
            case Read.KIND -> getRead(in);
            case Free.KIND -> getFree(in);
            default ->
                throw new MalformedCommandException("expected command kind 1 to 4, found " + kind);
          };
      if (in.hasRemaining()) {
        throw new MalformedCommandException(
            "expected the end of the command, found " + in.remaining() + " more bytes");
      }
      return command;
    } catch (BufferUnderflowException e) {
      throw new MalformedCommandException(
          "expected a whole command, found its first " + bytes.length + " bytes");
    }
  }

  private static Claim getClaim(ByteBuffer in) throws MalformedCommandException {
    String machine = getName(in, "machine", 1);
    long before = in.getLong();
    if (before < 0 || before == Long.MAX_VALUE) {
      throw new MalformedCommandException("expected the number before a term, found " + before);
    }
    return new Claim(new Term(machine, before + 1), getName(in, "claimant", 1));
  }

  private static Read getRead(ByteBuffer in) throws MalformedCommandException {
    String from = getName(in, "machine", 0);
    int most = Short.toUnsignedInt(in.getShort());
    if (most < 1 || most > Read.MAX) {
      throw new MalformedCommandException(
          "expected to read 1 to " + Read.MAX + " claims, found " + most);
    }
    return new Read(from, most);
  }

  private static Free getFree(ByteBuffer in) throws MalformedCommandException {
    int count = Byte.toUnsignedInt(in.get());
    if (count > Free.MAX) {
      throw new MalformedCommandException(
          "expected at most " + Free.MAX + " texts to free, found " + count);
    }
    List<String> digests = new ArrayList<>();
    byte[] digest = new byte[Texts.DIGEST_BYTES];
    while (digests.size() < count) {
      in.get(digest);
      digests.add(HexFormat.of().formatHex(digest));
    }
    return new Free(digests);
  }

  default byte[] encodeRequest() {
    byte[] command = encode();
    return ByteBuffer.allocate(command.length + MachineId.KEY_BYTES)
        .put(command)
        .put(machine().keyFor(Reader.ARBITER))
        .array();
  }

  /**
   * @throws SecurityException if the client claims a term of a machine whose key it does not have
   */
  static Command decodeRequest(byte[] request) throws MalformedCommandException {
    int length = request.length - MachineId.KEY_BYTES;
    if (length < 0) {
      throw new MalformedCommandException(
          "expected a command and a key, found " + request.length + " bytes");
    }
    Command command = decode(Arrays.copyOf(request, length));
    if (command instanceof Free) {
      throw new MalformedCommandException("only the leader frees texts");
    }
    byte[] key = Arrays.copyOfRange(request, length, request.length);
    MachineId.verified(command.machine().name(), key, Reader.ARBITER);
    return command;
  }

  /** Whose key the client needs. Everyone may read. */
  private MachineId machine() {
    return this instanceof Set set
        ? set.claim.term().machine()
        : this instanceof Probe probe ? probe.claim.term().machine() : MachineId.of("");
  }

  static void putName(ByteBuffer out, String what, String name, int least) {
    try {
      ByteBuffer encoded = UTF_8.newEncoder().encode(CharBuffer.wrap(name));
      int length = encoded.remaining();
      if (length < least || length > MAX_NAME_BYTES) {
        throw new IllegalArgumentException(
            "expected a " + what + " name of " + least + " to 255 bytes, found " + length);
      }
      out.put((byte) length).put(encoded);
    } catch (CharacterCodingException e) {
      throw new IllegalArgumentException("expected a " + what + " name in Unicode: " + e, e);
    }
  }

  static String getName(ByteBuffer in, String what, int least) throws MalformedCommandException {
    byte[] name = new byte[Byte.toUnsignedInt(in.get())];
    if (name.length < least) {
      throw new MalformedCommandException("expected a " + what + " name, found an empty one");
    }
    in.get(name);
    try {
      // Unlike new String(), a new decoder rejects invalid bytes.
      return UTF_8.newDecoder().decode(ByteBuffer.wrap(name)).toString();
    } catch (CharacterCodingException e) {
      throw new MalformedCommandException(
          "expected UTF-8 in the " + what + " name: " + e.getMessage());
    }
  }
}
