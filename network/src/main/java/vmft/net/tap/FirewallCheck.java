package vmft.net.tap;

import java.util.Optional;
import java.util.concurrent.TimeUnit;
import vmft.net.address.IpAddress;
import vmft.net.address.SharedCard;

/**
 * Pings a machine from the host of its backup, which reaches it as a client does. The result is
 * only a warning, because a firewall may drop pings and nothing else.
 */
final class FirewallCheck implements Runnable {
  private static final int PING_MILLIS = 1000;
  private static final long PAUSE_MILLIS = 10_000;

  /** Lost pings until the warning, if the guest answers its neighbours meanwhile. */
  private static final int MAX_LOST = 4;

  /** The same otherwise. The guest may still be booting. */
  private static final int MAX_LOST_IN_SILENCE = 120;

  private final SharedCard card;
  private final IpAddress address;
  private volatile boolean blocked;

  FirewallCheck(SharedCard card, IpAddress address) {
    this.card = card;
    this.address = address;
  }

  Optional<String> warning() {
    return blocked && !card.isLive()
        ? Optional.of(
            "%s does not answer pings from the backup's host; allow that address in the firewalls between the hosts, and in their provider's filter against spoofing"
                .formatted(address))
        : Optional.empty();
  }

  /** Ends when the replica is live, or the thread is interrupted. */
  @Override
  public void run() {
    int lost = 0;
    int answered = 0;
    try {
      while (!card.isLive()) {
        long began = System.nanoTime();
        if (HostNetwork.answersPing(address, PING_MILLIS)) {
          lost = 0;
          answered = 0;
        } else {
          lost++;
          answered += card.takeAnswer(address) ? 1 : 0;
          card.probe();
        }
        blocked = answered >= MAX_LOST || lost >= MAX_LOST_IN_SILENCE;
        long took = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began);
        Thread.sleep(lost == 0 ? PAUSE_MILLIS : Math.max(1, PING_MILLIS - took));
      }
    } catch (InterruptedException e) {
      // closed
    }
  }
}
