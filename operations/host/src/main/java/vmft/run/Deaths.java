package vmft.run;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import vmft.control.GuestDeath;
import vmft.control.ReplicaReport;
import vmft.core.Program;
import vmft.event.EventSink;
import vmft.replica.Watchdog;

/** Tells the operator what the {@link Watchdog} finds, and keeps the last death for the reports. */
final class Deaths implements Watchdog.Listener {
  private final String machine;
  private final EventSink events;

  /** Asks the primary for its report; must not block. */
  private volatile Supplier<CompletableFuture<ReplicaReport>> primary = CompletableFuture::new;

  /** The last death, or null before the first. */
  private volatile GuestDeath last;

  /**
   * @param events must not block
   */
  Deaths(String machine, EventSink events) {
    this.machine = machine;
    this.events = events;
  }

  @Override
  public synchronized void onDeath(Watchdog.Death death) {
    String sequel =
        switch (death.cure()) {
          case RESET ->
              "It boots again after %d s".formatted(TimeUnit.NANOSECONDS.toSeconds(death.pause()));
          case KEEP ->
              Program.named(
                      "It stands still, as --keep-dead says. To boot it: ./vmft restart %s --hard")
                  .formatted(machine);
          case POWER_OFF -> "The machine is switched off; --keep-dead would keep it";
        };
    long now = ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
    last =
        new GuestDeath(
            now,
            death.cause(),
            death.lastLines(),
            last == null ? 1 : last.number() + 1,
            true,
            death.cure() == Watchdog.Cure.KEEP,
            sequel);
    events.note("The guest is dead: %s. %s.".formatted(death.cause(), sequel));
  }

  @Override
  public synchronized void onRevival() {
    last = last.revived();
  }

  /** Makes this backup keep the primary's last death, so that a takeover does not lose it. */
  void follow(Supplier<CompletableFuture<ReplicaReport>> reports) {
    primary = reports;
    onResetByPrimary();
  }

  @Override
  public void onResetByPrimary() {
    var _ = primary.get().thenAccept(it -> adopt(it.death()));
  }

  /** A guest that is still dead is found again after a takeover. */
  private synchronized void adopt(GuestDeath death) {
    if (death != null && !death.isDead() && (last == null || last.number() < death.number())) {
      last = death;
    }
  }

  /**
   * Returns the last death, or null if the guest has never died since the hosts have started it.
   */
  GuestDeath last() {
    return last;
  }

  boolean isDead() {
    return last != null && last.isDead();
  }
}
