package vmft.host.loops;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import vmft.host.records.Fleet;
import vmft.host.records.HostFacts;
import vmft.host.records.HostRecord;

/**
 * The control loop of {@code vmft host}. It reads the arbiter every second and after each change,
 * repeats this host's facts, and passes each read on to the gateways, the {@link Supervisor} and
 * the {@link LinkWatch}.
 */
public final class HostController {
  private static final Duration POLL = Duration.ofSeconds(1);

  /** The host that the loop runs on. */
  public interface Host {
    HostFacts facts() throws IOException;

    /** Serves the ports of these machines. It must not block. */
    void publish(Fleet fleet);
  }

  private final Context context;
  private final EventLoop loop;
  private final Host host;
  private final Supervisor supervisor;
  private final BooleanSupplier isHost;
  private final LinkWatch links;
  private final Notes faults;
  private long renewedAt;

  /** Pending between two turns. */
  private Promise<Void> pause = Promise.done();

  /** Whether the arbiter has changed since the last turn began. */
  private boolean changed;

  /**
   * @param isHost whether the others reach this process; see {@link IdentityCheck}
   */
  public HostController(Context context, Host host, Supervisor supervisor, BooleanSupplier isHost) {
    this.isHost = isHost;
    this.context = context;
    this.loop = context.loop();
    this.host = host;
    this.supervisor = supervisor;
    this.links = new LinkWatch(context);
    this.faults = context.notes();
    this.renewedAt = loop.now() - HostFacts.PERIOD.toNanos();
  }

  /** Takes one turn, and schedules the next one. */
  public void poll() {
    long began = loop.now();
    changed = false;
    context
        .cluster()
        .read()
        .then(fleet -> onRead(fleet, began, loop.now()))
        .listen(done -> rest(changed ? Duration.ZERO : POLL), this::onFailure);
  }

  /** Takes the next turn early, because the arbiter has a new record. */
  public void onChange() {
    changed = true;
    end(pause);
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
    if (!isHost.getAsBoolean()) {
      host.publish(
          fleet); // no replica connects to a clone, and a real host's clients need not wait
      return Promise.done();
    }
    return renew(fleet, began)
        .map(
            renewed -> {
              renewedAt = renewed ? began : renewedAt;
              host.publish(fleet);
              supervisor.onRead(fleet, began, ended);
              links.onRead(fleet);
              return null;
            });
  }

  private Promise<Boolean> renew(Fleet fleet, long began) {
    Optional<HostRecord> self = fleet.host(context.cluster().self());
    boolean due = began - renewedAt >= HostFacts.PERIOD.toNanos();
    return loop.call(host::facts)
        .then(
            facts ->
                self.isPresent() && (due || !self.get().facts().equals(Optional.of(facts)))
                    ? context.cluster().write(context.cluster().records().host(self.get(), facts))
                    : Promise.of(false));
  }

  /** The arbiter itself reports a missing majority. Ports and replicas continue without one. */
  private void onFailure(Exception cause) {
    if (!(cause instanceof IOException)) {
      faults.onceItLasts("WARNING: this host cannot follow the arbiter: " + cause);
    }
    rest(POLL);
  }
}
