package vmft.host.loops;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import vmft.control.Registry;
import vmft.host.records.Fleet;
import vmft.host.records.HostFacts;
import vmft.host.records.HostRecord;

/**
 * The control loop of {@code vmft host}. It reads the arbiter every second and after each change,
 * repeats this host's facts, and passes each read on to the gateways, the {@link Supervisor} and
 * the {@link LinkWatch}. While the arbiter reports no change and the fleet {@linkplain
 * Fleet#isSettled is settled}, most turns only repeat the facts.
 */
public final class HostController {
  private static final Duration POLL = Duration.ofSeconds(1);

  /** Makes every third calm turn read, which is sooner than a host counts as dead. */
  private static final Duration CALM_READ = Duration.ofSeconds(5);

  /** The next report is due sooner, unless the leader has vanished. */
  private static final Duration CALM = Registry.LONGEST_WATCH.plus(HostFacts.PERIOD);

  /** The host that the loop runs on. */
  public interface Host {
    HostFacts facts() throws IOException;

    /** Serves the ports of these machines. It must not block. */
    void publish(Fleet fleet);
  }

  private final LoopContext context;
  private final EventLoop loop;
  private final Host host;
  private final Supervisor supervisor;
  private final BooleanSupplier isHost;
  private final LinkWatch links;
  private final Notes faults;
  private long renewedAt;
  private long readAt;
  private long calmUntil;

  /** The last read, if it was settled and nothing has gone wrong since. */
  private Optional<Fleet> settled = Optional.empty();

  /** Pending between two turns. */
  private Promise<Void> pause = Promise.done();

  /** Whether the arbiter has changed since the last turn began. */
  private boolean changed;

  /**
   * @param isHost whether the others reach this process; see {@link IdentityCheck}
   */
  public HostController(
      LoopContext context, Host host, Supervisor supervisor, BooleanSupplier isHost) {
    this.isHost = isHost;
    this.context = context;
    this.loop = context.loop();
    this.host = host;
    this.supervisor = supervisor;
    this.links = new LinkWatch(context);
    this.faults = context.notes();
    this.renewedAt = loop.now() - HostFacts.PERIOD.toNanos();
    this.calmUntil = loop.now();
  }

  /** Takes one turn, and schedules the next one. */
  public void poll() {
    long began = loop.now();
    changed = false;
    Promise<Void> turn =
        isCalm() && began - readAt < CALM_READ.toNanos()
            ? renewWithoutRead(settled.orElseThrow(), began)
            : context.cluster().read().then(fleet -> onRead(fleet, began, loop.now()));
    turn.listen(
        done -> rest(changed ? Duration.ZERO : isCalm() ? HostFacts.PERIOD : POLL),
        this::onFailure);
  }

  private boolean isCalm() {
    return loop.now() - calmUntil < 0
        && settled.isPresent()
        && links.allAnswer()
        && isHost.getAsBoolean();
  }

  /** Takes the next turn early, because the arbiter may have a new record. */
  public void onChange() {
    changed = true;
    calmUntil = loop.now();
    end(pause);
  }

  /** The arbiter has had no new record for {@link Registry#LONGEST_WATCH}. */
  public void onCalm() {
    calmUntil = loop.now() + CALM.toNanos();
  }

  private void rest(Duration time) {
    Promise<Void> next = new Promise<>();
    pause = next;
    loop.after(time, () -> end(next));
  }

  private void end(Promise<Void> rest) {
    if (rest.isPending()) {
      rest.complete(null);
      poll();
    }
  }

  private Promise<Void> onRead(Fleet fleet, long began, long ended) {
    readAt = began;
    settled = Optional.of(fleet).filter(Fleet::isSettled);
    if (!isHost.getAsBoolean()) {
      host.publish(
          fleet); // no replica connects to a clone, and a real host's clients need not wait
      return Promise.done();
    }
    return renew(fleet, began)
        .map(renewed -> {
          renewedAt = renewed ? began : renewedAt;
          host.publish(fleet);
          supervisor.onRead(fleet, began, ended);
          links.onRead(fleet);
          return null;
        });
  }

  private Promise<Void> renewWithoutRead(Fleet fleet, long began) {
    return renew(fleet, began)
        .map(renewed -> {
          renewedAt = renewed ? began : renewedAt;
          settled = settled.filter(it -> renewed);
          return null;
        });
  }

  private Promise<Boolean> renew(Fleet fleet, long began) {
    Optional<HostRecord> self = fleet.host(context.cluster().self());
    boolean due = began - renewedAt >= HostFacts.PERIOD.toNanos();
    return loop.call(host::facts)
        .then(facts ->
            self.isPresent() && (due || !self.get().facts().equals(Optional.of(facts)))
                ? context.cluster().write(context.cluster().records().host(self.get(), facts))
                : Promise.of(false));
  }

  /** The arbiter itself reports a missing majority. Ports and replicas continue without one. */
  private void onFailure(Exception cause) {
    if (!(cause instanceof IOException)) {
      faults.onceItLasts("WARNING: this host cannot follow the arbiter: " + cause);
    }
    settled = Optional.empty();
    rest(POLL);
  }
}
