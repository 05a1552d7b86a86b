package vmft.demo.kv;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.Optional;
import vmft.channel.HostAndPort;
import vmft.check.History;
import vmft.check.Operation;
import vmft.check.Operation.Answer;
import vmft.check.Operation.Answer.Status;
import vmft.check.Operation.Request;
import vmft.check.Operation.Request.Kind;
import vmft.demo.scenario.UdpClient;
import vmft.net.host.HostStack;

/**
 * A client of the key-value guest, whose protocol is in guest-images/kv/PROTOCOL.md. It retries a
 * request until it is answered, and records every operation. Thread-safe; one request at a time.
 */
public final class KvClient extends UdpClient {
  static final int PORT = 7000;

  /** Short enough to notice a takeover at once, long enough to cause no load. */
  static final Duration RETRY_AFTER = Duration.ofMillis(50);

  /** The store may forget a client that is silent for longer. */
  static final Duration TIMEOUT = Duration.ofSeconds(30);

  static final int REQUEST_BYTES = 45;
  static final int RESPONSE_BYTES = 37;
  private static final int MAGIC = 0x0031564b; // "KV1" and a zero byte

  private static final long ONLY_CLIENT = 1;

  private final History history;

  KvClient(HostStack host, long id, Duration retryAfter, Duration timeout, History history) {
    super(host, PORT, id, retryAfter, timeout);
    this.history = history;
  }

  /** Sends a request until it is answered or times out, and records the outcome. */
  synchronized Operation execute(Request request) throws InterruptedException {
    Optional<Answer> answer = Optional.empty();
    Operation operation;
    try {
      answer = send(next -> encode(id, next, request), payload -> decode(payload, id, sequence()));
    } finally { // The store may have executed a request whose client was interrupted.
      operation = new Operation(id, sequence(), request, startNanos(), answer, retries());
      history.record(operation);
    }
    return operation;
  }

  /**
   * Adds one to a number in the guest's memory, and returns the sum. The caller must be the only
   * client behind the published port.
   *
   * @param sequence must grow with each call; the guest recognizes a repeated request by it
   */
  public static long addOne(HostAndPort port, Duration retryAfter, long sequence)
      throws IOException, InterruptedException {
    byte[] request = encode(ONLY_CLIENT, sequence, new Request(Kind.ADD, 0, 1, 0));
    return sendTo(port, retryAfter, request, it -> decode(it, ONLY_CLIENT, sequence)).value();
  }

  static byte[] encode(long client, long sequence, Request request) {
    return ByteBuffer.allocate(REQUEST_BYTES)
        .order(ByteOrder.LITTLE_ENDIAN)
        .putInt(MAGIC)
        .putLong(client)
        .putLong(sequence)
        .put(code(request.kind()))
        .putLong(request.key())
        .putLong(request.value())
        .putLong(request.expected())
        .array();
  }

  /**
   * Decodes a payload. Returns empty unless it is a valid response to this request of this client.
   */
  static Optional<Answer> decode(byte[] payload, long client, long sequence) {
    if (payload.length != RESPONSE_BYTES) {
      return Optional.empty();
    }
    ByteBuffer in = ByteBuffer.wrap(payload).order(ByteOrder.LITTLE_ENDIAN);
    if (in.getInt() != MAGIC || in.getLong() != client || in.getLong() != sequence) {
      return Optional.empty();
    }
    return status(in.get())
        .map(status -> new Answer(System.nanoTime(), status, in.getLong(), in.getLong()));
  }

  private static byte code(Kind kind) {
    return switch (kind) {
      case GET -> 1;
      case PUT -> 2;
      case ADD -> 3;
      case CAS -> 4;
      case TOKEN -> 5;
      case TIME -> 6;
    };
  }

  private static Optional<Status> status(byte code) {
    return switch (code) {
      case 0 -> Optional.of(Status.OK);
      case 1 -> Optional.of(Status.NOT_FOUND);
      case 2 -> Optional.of(Status.CAS_FAILED);
      case 3 -> Optional.of(Status.BAD_REQUEST);
      case 4 -> Optional.of(Status.FULL);
      case 5 -> Optional.of(Status.STALE);
      default -> Optional.empty();
    };
  }
}
