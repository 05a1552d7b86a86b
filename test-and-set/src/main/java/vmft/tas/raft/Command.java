package vmft.tas.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import vmft.core.MachineId;
import vmft.core.MachineId.Reader;
import vmft.core.Term;
import vmft.tas.Condition;
import vmft.tas.TestAndSet.Claim;
import vmft.tas.Texts;
import vmft.tas.Transaction;

/**
 * An entry of the Raft log. Encoded big-endian as
 *
 * <pre>
 * command:  version u8 = 1 | kind u8 = 1 or 2 | claim
 *           version u8 = 1 | kind u8 = 4 | count u8 | count × digest
 *           version u8 = 1 | kind u8 = 5 | count u8 | count × claim | conditions
 * claim:    machine name | number of the term - 1, i64 | claimant name
 * conditions: count u8 | count × (machine name | term i64 | seconds u16)
 * name:     length u8 | UTF-8
 * </pre>
 *
 * Old logs also have the kind 3, a read. Like every entry that is no command, it changes nothing.
 *
 * <p>A client's request is a command, followed by the key of each claim's machine (16 bytes; zeros
 * if there is none). The leader checks the keys, and the log does not contain them.
 *
 * <p>A request for one claim with conditions has the form that a leader of release 1.3 knows:
 *
 * <pre>
 * version u8 = 2 | conditions | request for the plain claim
 * </pre>
 */
sealed interface Command {
  byte VERSION = 1;
  byte CONDITIONAL_REQUEST = 2;
  int MAX_NAME_BYTES = 255;

  /** The size of the longest command with one claim. A condition is shorter. */
  int MAX_BYTES = 2 + 2 * (1 + MAX_NAME_BYTES) + Long.BYTES;

  /** Claims a term, which is won unless another claimant has it. */
  record Set(Claim claim) implements Command {
    static final byte KIND = 1;

    Set(Term term, String claimant) {
      this(new Claim(term, claimant));
    }
  }

  /** Applies a {@link Transaction} that is not plain. Release 1.3 lacks this kind. */
  record Commit(Transaction transaction) implements Command {
    static final byte KIND = 5;
  }

  /** Returns the command for a transaction, which is a {@link Set} if possible. */
  static Command of(Transaction transaction) {
    return transaction.isPlain() ? new Set(transaction.first()) : new Commit(transaction);
  }

  /** The claims that this command makes; empty if it makes none. */
  default Optional<Transaction> asTransaction() {
    return switch (this) {
      case Set(Claim claim) -> Optional.of(Transaction.of(claim));
      case Commit(Transaction transaction) -> Optional.of(transaction);
      case Probe _, Free _ -> Optional.empty();
    };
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
    FULL(5);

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
    int parts = this instanceof Commit ? Transaction.MAX_CLAIMS + Condition.MAX_PER_CLAIM : 1;
    ByteBuffer out = ByteBuffer.allocate(parts * MAX_BYTES).put(VERSION);
    switch (this) {
      case Set(Claim claim) -> putClaim(out.put(Set.KIND), claim);
      case Probe(Claim claim) -> putClaim(out.put(Probe.KIND), claim);
      case Free(List<String> digests) -> {
        out.put(Free.KIND).put((byte) digests.size());
        digests.forEach(digest -> out.put(HexFormat.of().parseHex(digest)));
      }
      case Commit(Transaction(List<Claim> claims, List<Condition> conditions)) -> {
        out.put(Commit.KIND).put((byte) claims.size());
        claims.forEach(claim -> putClaim(out, claim));
        putConditions(out, conditions);
      }
    }
    return Arrays.copyOf(out.array(), out.position());
  }

  private static void putClaim(ByteBuffer out, Claim claim) {
    putName(out, "machine", claim.term().machine().name(), 1);
    putName(out.putLong(claim.term().number() - 1), "claimant", claim.claimant(), 1);
  }

  private static void putConditions(ByteBuffer out, List<Condition> conditions) {
    out.put((byte) conditions.size());
    for (Condition condition : conditions) {
      putName(out, "machine", condition.machine(), 1);
      out.putLong(condition.term()).putShort((short) condition.silence().toSeconds());
    }
  }

  /** Any bytes decode to a command that encodes to the same bytes, or cause an exception. */
  static Command decode(byte[] bytes) throws MalformedCommandException {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    Command command = get(in);
    if (in.hasRemaining()) {
      throw new MalformedCommandException(
          "expected the end of the command, found " + in.remaining() + " more bytes");
    }
    return command;
  }

  private static Command get(ByteBuffer in) throws MalformedCommandException {
    try {
      byte version = in.get();
      if (version != VERSION) {
        throw new MalformedCommandException(
            "expected command version " + VERSION + ", found " + version);
      }
      byte kind = in.get();
      return switch (kind) {
        case Set.KIND -> new Set(getClaim(in));
        case Probe.KIND -> new Probe(getClaim(in));
        case Free.KIND -> getFree(in);
        case Commit.KIND -> getCommit(in);
        default ->
            throw new MalformedCommandException(
                "expected command kind 1, 2, 4 or 5, found " + kind);
      };
    } catch (BufferUnderflowException e) {
      throw new MalformedCommandException(
          "expected a whole command, found its first " + in.limit() + " bytes");
    }
  }

  private static Commit getCommit(ByteBuffer in) throws MalformedCommandException {
    List<Claim> claims = new ArrayList<>();
    for (int left = Byte.toUnsignedInt(in.get()); left > 0; left--) {
      claims.add(getClaim(in));
    }
    try {
      return new Commit(new Transaction(claims, getConditions(in)));
    } catch (IllegalArgumentException e) {
      throw new MalformedCommandException(e.getMessage());
    }
  }

  private static List<Condition> getConditions(ByteBuffer in) throws MalformedCommandException {
    try {
      int count = Byte.toUnsignedInt(in.get());
      if (count > Condition.MAX_PER_CLAIM) {
        throw new MalformedCommandException(
            "expected at most " + Condition.MAX_PER_CLAIM + " conditions, found " + count);
      }
      List<Condition> conditions = new ArrayList<>();
      while (conditions.size() < count) {
        conditions.add(
            new Condition(
                getName(in, "machine", 1),
                in.getLong(),
                Duration.ofSeconds(Short.toUnsignedInt(in.getShort()))));
      }
      return conditions;
    } catch (BufferUnderflowException e) {
      throw new MalformedCommandException("expected whole conditions, found their beginning");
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
    ByteBuffer out;
    if (this instanceof Commit(Transaction single) && single.claims().size() == 1) {
      out = ByteBuffer.allocate((single.conditions().size() + 2) * MAX_BYTES);
      putConditions(out.put(CONDITIONAL_REQUEST), single.conditions());
      out.put(new Set(single.first()).encode());
    } else {
      byte[] command = encode();
      out = ByteBuffer.allocate(command.length + machines().size() * MachineId.KEY_BYTES);
      out.put(command);
    }
    for (MachineId machine : machines()) {
      out.put(machine.keyFor(Reader.ARBITER));
    }
    return Arrays.copyOf(out.array(), out.position());
  }

  /**
   * @throws SecurityException if the client claims a term of a machine whose key it does not have
   */
  static Command decodeRequest(byte[] request) throws MalformedCommandException {
    ByteBuffer in = ByteBuffer.wrap(request);
    List<Condition> conditions =
        request.length > 0 && request[0] == CONDITIONAL_REQUEST
            ? getConditions(in.position(1))
            : List.of();
    Command command = get(in);
    if (command instanceof Free) {
      throw new MalformedCommandException("only the leader frees texts");
    }
    if (in.remaining() != command.machines().size() * MachineId.KEY_BYTES) {
      throw new MalformedCommandException(
          "expected a command and a key for each claim, found " + request.length + " bytes");
    }
    byte[] key = new byte[MachineId.KEY_BYTES];
    for (MachineId machine : command.machines()) {
      in.get(key);
      MachineId.verified(machine.name(), key, Reader.ARBITER);
    }
    if (conditions.isEmpty()) {
      return command;
    }
    if (command instanceof Set(Claim claim)) {
      return new Commit(new Transaction(List.of(claim), conditions));
    }
    throw new MalformedCommandException("expected one claim after the conditions");
  }

  /** Whose keys the client needs. */
  private List<MachineId> machines() {
    return switch (this) {
      case Set(Claim claim) -> List.of(claim.term().machine());
      case Probe(Claim claim) -> List.of(claim.term().machine());
      case Commit(Transaction all) -> all.claims().stream().map(it -> it.term().machine()).toList();
      case Free _ -> List.of();
    };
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
