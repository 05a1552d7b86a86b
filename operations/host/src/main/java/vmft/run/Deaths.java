package vmft.run;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.TimeUnit;
import vmft.control.GuestDeath;
import vmft.core.Program;
import vmft.event.EventSink;
import vmft.replica.Watchdog;

/** Tells the operator what the {@link Watchdog} finds, and keeps the last death for the reports. */
final class Deaths implements Watchdog.Listener {
  private final EventSink events;

  /** Null before the first death. */
  private volatile GuestDeath last;

  /**
   * @param events must not block
   */
  Deaths(EventSink events) {
    this.events = events;
  }

  @Override
  public void onDeath(Watchdog.Death death) {
    String sequel =
        switch (death.cure()) {
          case RESET ->
              "It boots again after %d s".formatted(TimeUnit.NANOSECONDS.toSeconds(death.pause()));
          case KEEP ->
              Program.named(
                  "It stands still, as --keep-dead says. To boot it: ./vmft restart NAME --hard");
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
            sequel);
    events.note("The guest is dead: %s. %s.".formatted(death.cause(), sequel));
  }

  @Override
  public void onRevival() {
    last = last.revived();
  }

  /** Null if the guest has never died in this replica. */
  GuestDeath last() {
    return last;
  }

  boolean isDead() {
    return last != null && last.isDead();
  }
}
