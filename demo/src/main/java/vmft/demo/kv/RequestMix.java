package vmft.demo.kv;

import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import vmft.check.Operation;
import vmft.check.Operation.Request;

/**
 * One client's random requests: every operation, on a few keys for which all clients compete.
 *
 * <p>Some requests create a <em>keepsake</em>: a random token that the machine stores under a key
 * that no one writes again. A machine that still has all of them has lost nothing.
 */
final class RequestMix {
  /** Keepsake keys start here; the client's number is in the upper half. */
  private static final long FIRST_KEEPSAKE_KEY = 1L << 48;

  /**
   * The most keepsakes of each client, so that those of 29 clients fit into the store's 65,536
   * keys.
   */
  private static final int MAX_KEEPSAKES = 2_000;

  private final Random random;
  private final int keys;
  private final long firstKeepsake;
  private final Map<Long, Long> lastSeen = new HashMap<>();
  private int keepsakes;

  RequestMix(long seed, int clientNumber, int keys) {
    this.random = new Random(seed * 31 + clientNumber);
    this.keys = keys;
    this.firstKeepsake = FIRST_KEEPSAKE_KEY + ((long) clientNumber << 32);
  }

  static boolean isKeepsake(Request request) {
    return request.kind() == Request.Kind.TOKEN && request.key() >= FIRST_KEEPSAKE_KEY;
  }

  Request next() {
    long key = random.nextInt(keys);
    int dice = random.nextInt(100);
    if (dice < 25) {
      return Request.get(key);
    } else if (dice < 40) {
      return Request.put(key, random.nextInt(1_000));
    } else if (dice < 65) {
      return Request.add(key, 1 + random.nextInt(100));
    } else if (dice < 80) {
      return Request.cas(key, lastSeen.getOrDefault(key, 0L), random.nextInt(1_000));
    } else if (dice < 85) {
      return Request.token(key);
    } else if (dice < 92 && keepsakes < MAX_KEEPSAKES) {
      return Request.token(firstKeepsake + keepsakes++);
    }
    return Request.time();
  }

  /** Remembers the value last seen, so that a CAS has a chance to succeed. */
  void observe(Operation operation) {
    operation.answer().ifPresent(answer -> lastSeen.put(operation.request().key(), answer.value()));
  }
}
