package vmft.host;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import vmft.channel.HostAndPort;
import vmft.control.ArbiterRecords;
import vmft.control.MachineNetworks;
import vmft.control.ThisHost;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.event.EventSink;
import vmft.nbd.server.netty.ServerSettings;
import vmft.tas.raft.ArbiterGroup;
import vmft.tas.raft.ArbiterServer;
import vmft.tls.Hosts;
import vmft.tls.TlsSettings;

/**
 * This host's part of the arbiter, and its networks, disks and alarms.
 *
 * @param directory for this host's copy of the arbiter's state
 */
public record HostService(
    Path directory,
    boolean offersNetworks,
    List<ExportArgument> disks,
    int diskPort,
    Alarms alarms) {
  /** Returns when this host has been removed from the list and has nothing else to serve. */
  public void run(TlsSettings tls, EventSink sink) throws InterruptedException {
    try {
      if (alarms.any() && !offersNetworks && disks.isEmpty() && ThisHost.list(tls).isEmpty()) {
        watchThisComputer(tls, sink);
      } else {
        serve(ThisHost.hosts(tls), tls, sink);
      }
    } catch (VmftException | InterruptedException e) {
      throw e;
    } catch (IOException | IllegalArgumentException e) {
      throw new VmftException(Failure.BAD_INPUT, e.getMessage(), e);
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  private void watchThisComputer(TlsSettings settings, EventSink sink) throws Exception {
    try (AutoCloseable watch = alarms.start(settings, Optional.empty(), sink)) {
      sink.ready("Watching the machines on this computer.", 0);
      Thread.currentThread().join();
    }
  }

  private void serve(Hosts hosts, TlsSettings settings, EventSink sink) throws Exception {
    ArbiterGroup cluster = ArbiterGroup.of(hosts);
    try (ArbiterRecords records = new ArbiterRecords(hosts, settings);
        ArbiterServer arbiter =
            ArbiterServer.join(
                cluster,
                settings,
                hosts.self(),
                directory,
                sink::note,
                members -> save(members, settings, sink));
        AutoCloseable watch = alarms.start(settings, Optional.of(records), sink);
        AutoCloseable networks =
            offersNetworks ? offerNetworks(hosts, settings, records, sink) : () -> {};
        AutoCloseable server = disks.isEmpty() ? () -> {} : serveDisks(hosts, settings, sink)) {
      boolean ready = false;
      while (!ready && !arbiter.stopped().toCompletableFuture().isDone()) {
        ready = arbiter.awaitReady(Duration.ofSeconds(1));
      }
      if (ready) {
        int port = arbiter.port();
        sink.ready("%s is ready on port %d".formatted(hosts.self(), port), port);
        if (ArbiterGroup.of(ThisHost.hosts(settings)).members().size() == 2) {
          sink.note("WARNING: with two hosts, machines stop when either dies. Add a third one.");
        }
      }
      awaitEnd(arbiter, hosts.self(), sink);
    }
  }

  private static void save(ArbiterGroup members, TlsSettings tls, EventSink sink) {
    try {
      members.save(tls);
      sink.note("The hosts are " + members.names() + ".");
    } catch (IOException e) {
      sink.note(
          "WARNING: the hosts are now %s, but their list cannot be written: %s"
              .formatted(members.names(), e));
    }
  }

  /** What else this host does goes on without its part of the arbiter. */
  private void awaitEnd(ArbiterServer arbiter, String self, EventSink sink)
      throws InterruptedException {
    CompletableFuture<String> stopped = arbiter.stopped().toCompletableFuture();
    CompletableFuture<Void> removed = arbiter.removed().toCompletableFuture();
    try {
      CompletableFuture.anyOf(stopped, removed).get();
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    }
    String end =
        removed.isDone()
            ? self + " was removed from the hosts. To add it again, restart this command."
            : "the arbiter on " + self + " has stopped: " + stopped.join();
    if (offersNetworks || !disks.isEmpty() || alarms.any()) {
      sink.note("WARNING: " + end + " Switch, disks and alarms go on.");
      Thread.currentThread().join();
    }
    if (removed.isDone()) {
      sink.note(end);
      return;
    }
    throw new VmftException(Failure.FAILED, end);
  }

  private MachineNetworks offerNetworks(
      Hosts hosts, TlsSettings tls, ArbiterRecords records, EventSink sink) {
    return new MachineNetworks(hosts, tls, records, ThisHost.address(hosts), sink::note);
  }

  private AutoCloseable serveDisks(Hosts hosts, TlsSettings tls, EventSink sink)
      throws IOException {
    return DiskService.start(
        disks,
        new HostAndPort(ThisHost.address(hosts), diskPort),
        tls,
        tls,
        ServerSettings.DEFAULT,
        sink);
  }

  /** Removes a host from the list of all hosts, and returns one line for the operator. */
  public static String remove(String name, TlsSettings tls) {
    Hosts hosts = ThisHost.hosts(tls);
    ArbiterGroup cluster = ArbiterGroup.of(hosts);
    if (cluster.member(name).isEmpty()) {
      throw VmftException.badInput("there is no host %s; the hosts are %s", name, cluster.names());
    }
    try {
      if (ArbiterServer.remove(cluster, tls, name)) {
        return name + " was removed.";
      }
      cluster.without(name).save(tls);
      return ("%s does not wait for %s any more. The hosts have not started together yet, so type"
              + " this on each of them.")
          .formatted(hosts.self(), name);
    } catch (IllegalArgumentException e) {
      throw new VmftException(Failure.BAD_INPUT, e.getMessage(), e);
    } catch (IOException e) {
      throw new VmftException(Failure.UNREACHABLE, e.getMessage(), e);
    }
  }
}
