package vmft.mail;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;

/**
 * Asks a {@link Mailbox} to answer when the services have started, or one has a problem. A replica
 * of 1.0.0 passes the request to its guest, which knows no such command.
 *
 * @param steadyMillis for so long, no service must have changed its state
 */
public record StartWatch(long steadyMillis) {
  /** The longest wait for one answer. */
  static final Duration LIMIT = Duration.ofSeconds(2);

  private static final byte KIND = 5;
  private static final int BYTES = 1 + 2 * Long.BYTES;

  /** The ids of commands are odd. */
  private static final long NO_COMMAND = 2;

  /** Returns whether the services have started. */
  public boolean await(GuestCommand.Route route) throws IOException {
    ByteBuffer request = ByteBuffer.allocate(BYTES).order(ByteOrder.LITTLE_ENDIAN);
    request.put(KIND).putLong(NO_COMMAND).putLong(steadyMillis);
    return Arrays.equals(route.exchange(request.array()), answer(true));
  }

  /** Parses a request. Returns empty for one of another kind. */
  static Optional<StartWatch> parse(byte[] request) {
    ByteBuffer bytes = ByteBuffer.wrap(request).order(ByteOrder.LITTLE_ENDIAN);
    return request.length == BYTES && request[0] == KIND
        ? Optional.of(new StartWatch(Math.max(0, bytes.getLong(1 + Long.BYTES))))
        : Optional.empty();
  }

  static byte[] answer(boolean started) {
    return new byte[] {(byte) (started ? 1 : 0)};
  }
}
