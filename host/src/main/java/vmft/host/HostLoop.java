package vmft.host;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import vmft.control.Registry;
import vmft.control.SingleSwitches;
import vmft.core.Daemon;
import vmft.fleet.Fleet;
import vmft.fleet.HostFacts;
import vmft.fleet.HostRecord;
import vmft.tls.Hosts;
import vmft.tls.TlsSettings;
import vmft.up.Notes;

/**
 * The duty cycle of {@code vmft host}: reads the arbiter every second, repeats this host's facts,
 * publishes ports, and supervises replicas.
 */
final class HostLoop implements AutoCloseable {
  private static final long POLL_MILLIS = 1_000;

  /** Free memory is reported in steps, so that the record seldom changes. */
  private static final long MEMORY_STEP_MIB = 128;

  private final Registry registry;
  private final boolean witness;
  private final BooleanSupplier votes;
  private final Notes faults;
  private final Supervisor supervisor;

  /** Empty on a host that publishes no ports. */
  private final Optional<Gateways> gateways;

  private final ExecutorService threads =
      Executors.newCachedThreadPool(Daemon.threads("host-loop"));

  /** The last read that the gateways have not seen. */
  private final BlockingQueue<Fleet> unpublished = new ArrayBlockingQueue<>(1);

  /**
   * @param votes whether this host's part of the arbiter runs
   * @throws IOException with one line if the gateways cannot listen
   */
  HostLoop(
      Registry registry,
      TlsSettings tls,
      HostService service,
      BooleanSupplier votes,
      Consumer<String> notes)
      throws IOException {
    this.registry = registry;
    this.witness = service.witness();
    this.votes = votes;
    this.faults = new Notes(notes);
    this.gateways =
        service.publishes(registry.hosts())
            ? Optional.of(new Gateways(registry.hosts(), tls, notes))
            : Optional.empty();
    this.supervisor = new Supervisor(registry, tls, service.launcher(), notes);
    threads.execute(this::run);
    Optional<SingleSwitches> switches =
        service.offersNetworks()
            ? Optional.of(new SingleSwitches(registry, tls, notes))
            : Optional.empty();
    threads.execute(() -> publish(switches));
  }

  private void run() {
    long renewedAt = System.nanoTime() - HostFacts.PERIOD.toNanos();
    try {
      while (true) {
        long began = System.nanoTime();
        try {
          Fleet fleet = registry.read();
          long ended = System.nanoTime();
          if (renew(fleet, began - renewedAt >= HostFacts.PERIOD.toNanos())) {
            renewedAt = began;
          }
          unpublished.clear();
          unpublished.add(fleet);
          supervisor.onRead(fleet, began, ended);
        } catch (IOException e) {
          // the arbiter itself says that it has no majority; ports and replicas go on
        } catch (RuntimeException e) { // another host has written something strange
          faults.onceItLasts("WARNING: this host cannot follow the arbiter: " + e);
        }
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      }
    } catch (InterruptedException e) {
      // closed
    }
  }

  /**
   * @return whether it has written
   */
  private boolean renew(Fleet fleet, boolean due) throws IOException {
    Hosts hosts = registry.hosts();
    Optional<HostRecord> self = fleet.host(hosts.self());
    HostFacts facts =
        new HostFacts(
            votes.getAsBoolean(),
            witness,
            Drain.isOn(hosts),
            freeMiB(),
            gateways.map(Gateways::address));
    return self.isPresent()
        && (due || !self.get().facts().equals(Optional.of(facts)))
        && registry.write(registry.records().host(self.get(), facts));
  }

  /** Counts the page cache as free, which Java does not. */
  private static long freeMiB() throws IOException {
    Matcher available =
        Pattern.compile("MemAvailable: +(\\d+) kB")
            .matcher(Files.readString(Path.of("/proc/meminfo")));
    long mebibytes = available.find() ? Long.parseLong(available.group(1)) >> 10 : 0;
    long step = Math.max(MEMORY_STEP_MIB, Long.highestOneBit(mebibytes) / 8);
    return mebibytes / step * step;
  }

  /** On a thread of its own, because each passt needs a moment to start. */
  private void publish(Optional<SingleSwitches> switches) {
    try {
      while (true) {
        Fleet fleet = unpublished.take();
        try {
          if (switches.isPresent()) {
            switches.get().serve(fleet);
          }
        } catch (IOException e) {
          // the arbiter has lost its majority; the switches go on
        }
        if (gateways.isPresent()) {
          gateways.get().publish(fleet.published());
        }
      }
    } catch (InterruptedException e) {
      // closed
    } finally {
      switches.ifPresent(SingleSwitches::close);
      gateways.ifPresent(Gateways::close);
    }
  }

  @Override
  public void close() throws InterruptedException {
    threads.shutdownNow();
    supervisor.close();
    boolean interrupted = Thread.interrupted();
    var unused = threads.awaitTermination(Registry.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
