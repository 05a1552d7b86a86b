package vmft.cli;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import vmft.channel.HostAndPort;
import vmft.console.ConsoleMessage;
import vmft.console.netty.ConsoleClient;
import vmft.control.Registry;
import vmft.control.ReplicaReport;
import vmft.control.ThisHost;
import vmft.core.Daemon;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.find.FoundMachine;
import vmft.find.Machines;
import vmft.host.commands.Checkup;
import vmft.host.records.Holder;
import vmft.host.records.MachineRecord;
import vmft.tls.TlsSettings;

/** The consoles of a machine's replicas: at fixed addresses, or wherever the hosts move them. */
final class ConsoleTarget implements AutoCloseable {
  private static final long POLL_MILLIS = 1_000;

  private final TlsSettings tls;
  private final List<HostAndPort> addresses;

  /** The machine whose replicas the hosts move, or empty for fixed addresses. */
  private final Optional<Checkup> machine;

  private final ExecutorService follower =
      Executors.newSingleThreadExecutor(Daemon.threads("console-follower"));

  private ConsoleTarget(TlsSettings tls, List<HostAndPort> addresses, Optional<Checkup> machine) {
    this.tls = tls;
    this.addresses = addresses;
    this.machine = machine;
  }

  /**
   * @param words the name of a machine, or addresses
   */
  static ConsoleTarget find(List<String> words, Machines machines) {
    if (words.size() == 1 && !words.get(0).contains(":")) {
      return of(machines.find(words.get(0)));
    }
    try {
      return new ConsoleTarget(
          machines.tls(), words.stream().map(HostAndPort::parse).toList(), Optional.empty());
    } catch (IllegalArgumentException e) {
      throw new VmftException(Failure.BAD_INPUT, e.getMessage(), e);
    }
  }

  /**
   * The consoles of a machine. Without hosts, a new backup takes the address of the old replica.
   */
  static ConsoleTarget of(FoundMachine machine) {
    var replicas =
        machine.hasHosts() ? machine.requireCheckup().replicas() : machine.here().get().stream();
    List<HostAndPort> consoles = consoles(replicas);
    if (machine.live().console() == null && (machine.hasHosts() || consoles.isEmpty())) {
      throw VmftException.badInput(
          "the console of %s is the terminal of its command; start that with --console-listen 127.0.0.1:0",
          machine.name());
    }
    return new ConsoleTarget(machine.list().tls(), consoles, machine.checkup());
  }

  static List<HostAndPort> consoles(Checkup machine) {
    return consoles(machine.replicas());
  }

  private static List<HostAndPort> consoles(Stream<ReplicaReport> replicas) {
    return replicas
        .map(ReplicaReport::console)
        .filter(Objects::nonNull)
        .map(HostAndPort::parse)
        .toList();
  }

  List<HostAndPort> addresses() {
    return addresses;
  }

  /** The caller closes the result. */
  ConsoleClient attach(ConsoleScreen screen) {
    return attach(screen, ConsoleMessage.Attach.EVERYTHING);
  }

  /** Attaches to the console, without the output before an offset. The caller closes the result. */
  ConsoleClient attach(ConsoleScreen screen, long from) {
    ConsoleClient client = ConsoleClient.attach(sockets(addresses), tls, screen, from);
    if (screen.follows()) {
      machine.ifPresent(first -> follower.execute(() -> follow(first.machine(), client, screen)));
    }
    return client;
  }

  static List<InetSocketAddress> sockets(List<HostAndPort> consoles) {
    return consoles.stream().map(HostAndPort::toSocketAddress).toList();
  }

  /** A machine that starts again numbers its output anew, so the session ends with its run. */
  private void follow(MachineRecord first, ConsoleClient client, ConsoleScreen screen) {
    try (Registry registry = ListedHosts.open(ThisHost.hosts(tls), tls)) {
      while (true) {
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        try {
          Checkup now = Checkup.of(registry, registry.read(first.name()), first.name());
          Holder holder = now.machine().holder();
          if (!now.machine().hasReplica()
              || (now.machine().wasBooted()
                  && !holder.replica().equals(first.holder().replica()))) {
            screen.note(first.name() + " has stopped, or has been booted again");
            screen.quit();
            return;
          }
          if (now.holder().isPresent() && now.backup().isPresent()) {
            client.follow(sockets(consoles(now)));
          }
        } catch (IOException e) {
          // without a majority, the replicas stay where they are
        }
      }
    } catch (InterruptedException | RejectedExecutionException e) {
      // the session has ended
    }
  }

  @Override
  public void close() {
    follower.shutdownNow();
  }
}
