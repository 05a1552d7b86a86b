package vmft.demo.bank;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.Optional;
import vmft.demo.bank.TransferHistory.Answer;
import vmft.demo.bank.TransferHistory.Order;
import vmft.demo.bank.TransferHistory.Request;
import vmft.demo.scenario.Proof;
import vmft.demo.scenario.UdpClient;
import vmft.net.host.HostStack;

/**
 * A client of the bank. It retries a request until it is answered; the bank executes it once.
 * Confined to one thread.
 */
public final class BankClient extends UdpClient {
  static final int REQUEST_BYTES = 37;
  static final int RESPONSE_BYTES = 37;
  static final int STATE_BYTES = RESPONSE_BYTES + 64;

  private static final int PORT = 7001;
  private static final int MAGIC = 0x00314b42; // "BK1" and a zero byte
  private static final Duration RETRY_AFTER = Duration.ofMillis(50);
  private static final Order NO_ORDER = new Order(0, 0, 0);

  /** Operations in the order of their codes, from 1. */
  enum Operation {
    TRANSFER,
    BALANCE,
    PACE,
    STATE,
    STOP
  }

  /** Statuses in the order of their codes, from 0. */
  public enum Status {
    /** Executed and durable. */
    OK,
    NO_MONEY,
    BAD_REQUEST,
    STALE,
    /** The request was not executed, and the client should try again later. */
    BUSY,
    /** The outcome is unknown. */
    DISK_ERROR
  }

  /**
   * A response.
   *
   * @param transfer its number in the journal; 0 if there is none
   * @param state only for {@link Operation#STATE}
   */
  public record Response(
      long client,
      long sequence,
      Status status,
      long transfer,
      long balance,
      Optional<State> state) {}

  /**
   * What the bank found when it read blocks back, and how many of its disk requests failed. The
   * message has more, which no one needs here.
   */
  public record State(long blocksVerified, long wrongReads, long diskErrors) {
    /** Checks that the guest has read back at least so many blocks, and all without a fault. */
    public void check(int leastBlocks, Proof proof) {
      proof.check(
          wrongReads == 0 && diskErrors == 0 && blocksVerified >= leastBlocks,
          "the guest read back what it wrote, and saw no disk error",
          "%d blocks right, %d wrong, %d errors".formatted(blocksVerified, wrongReads, diskErrors));
    }
  }

  BankClient(HostStack host, long id, Duration timeout) {
    super(host, PORT, id, RETRY_AFTER, timeout);
  }

  /** Requests a transfer until the bank makes or refuses it, and records the outcome. */
  void transfer(Order order, TransferHistory history) throws InterruptedException {

    Optional<Answer> answer = Optional.empty();
    try {
      answer =
          send(
              next -> encode(id, next, Operation.TRANSFER, order),
              payload -> response(payload).flatMap(this::outcome));
    } finally { // The bank may have made the transfer although the client was interrupted.
      history.record(
          new Request(id, sequence(), order, startNanos(), retries(), answer.orElse(null)));
    }
  }

  /** Returns the answer in a response, or empty unless that says whether the transfer was made. */
  private Optional<Answer> outcome(Response response) {
    boolean made = response.status() == Status.OK;
    return made || response.status() == Status.NO_MONEY
        ? Optional.of(new Answer(System.nanoTime(), made, response.transfer(), response.balance()))
        : Optional.empty();
  }

  /** The bank's state; empty if it does not answer. */
  Optional<State> state() throws InterruptedException {
    return ask(Operation.STATE).flatMap(Response::state);
  }

  /**
   * Makes the bank finish its work and power its machine off. The machine may be off before its
   * answer arrives.
   */
  void stop() throws InterruptedException {
    ask(Operation.STOP);
  }

  private Optional<Response> ask(Operation operation) throws InterruptedException {
    return send(next -> encode(id, next, operation, NO_ORDER), this::response);
  }

  private Optional<Response> response(byte[] payload) {
    return decode(payload)
        .filter(response -> response.client() == id && response.sequence() == sequence());
  }

  static byte[] encode(long client, long sequence, Operation operation, Order order) {
    return ByteBuffer.allocate(REQUEST_BYTES)
        .order(ByteOrder.LITTLE_ENDIAN)
        .putInt(MAGIC)
        .putLong(client)
        .putLong(sequence)
        .put((byte) (operation.ordinal() + 1))
        .putInt(order.from())
        .putInt(order.to())
        .putLong(order.amount())
        .array();
  }

  /** Decodes a payload. Returns empty unless it is a complete response with a known status. */
  public static Optional<Response> decode(byte[] payload) {
    ByteBuffer in = ByteBuffer.wrap(payload).order(ByteOrder.LITTLE_ENDIAN);
    boolean complete = payload.length == RESPONSE_BYTES || payload.length == STATE_BYTES;
    if (!complete || in.getInt() != MAGIC) {
      return Optional.empty();
    }
    long client = in.getLong();
    long sequence = in.getLong();
    int status = in.get();
    if (status < 0 || status >= Status.values().length) {
      return Optional.empty();
    }
    return Optional.of(
        new Response(
            client, sequence, Status.values()[status], in.getLong(), in.getLong(), state(in)));
  }

  /** A request to move 1 between two accounts, which depend on its number. */
  public static byte[] encodeTransfer(long client, long sequence) {
    int from = (int) (sequence % 1000);
    return encode(client, sequence, Operation.TRANSFER, new Order(from, from + 1000, 1));
  }

  /** A request to make no transfers in the background. */
  public static byte[] encodeRest(long client, long sequence) {
    return encode(client, sequence, Operation.PACE, NO_ORDER);
  }

  private static Optional<State> state(ByteBuffer in) {
    if (!in.hasRemaining()) {
      return Optional.empty();
    }
    in.position(RESPONSE_BYTES + 32);
    return Optional.of(new State(in.getLong(), in.getLong(), in.getLong()));
  }
}
