package vmft.host.adapters;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.function.Consumer;
import vmft.channel.HostAndPort;
import vmft.control.ControlSocket.Request.Kind;
import vmft.control.Registry;
import vmft.control.ReplicaReport;
import vmft.host.files.MachineFolder;
import vmft.host.files.RemoteOriginal;
import vmft.host.loops.ClusterClient;
import vmft.host.loops.Context;
import vmft.host.loops.Decisions;
import vmft.host.loops.EventLoop;
import vmft.host.loops.Observation;
import vmft.host.loops.Observer;
import vmft.host.loops.Original;
import vmft.host.loops.Promise;
import vmft.host.records.Blueprint;
import vmft.host.records.Fleet;
import vmft.host.records.KeptCopy;
import vmft.host.records.Records;
import vmft.host.records.Records.Write;
import vmft.run.OfferedMachine;
import vmft.run.Orders;
import vmft.tas.TestAndSet.Verdict;

/** The real arbiter and the real replicas. Each request is a job of the loop. */
public record RemoteCluster(EventLoop loop, Registry registry) implements ClusterClient {

  public Context context(Consumer<String> log) {
    return new Context(loop, this, Decisions.REAL, log);
  }

  /**
   * Looks at a machine once, for a caller without a loop; see {@link Observer#observe}.
   *
   * @throws IOException with one line if no majority of the hosts answers
   */
  public static Observation observe(
      Registry registry, String name, boolean everything, Duration patience) throws IOException {
    try (ThreadLoop loop = new ThreadLoop("observer")) {
      Context context = new RemoteCluster(loop, registry).context(line -> {});
      return loop.await(() -> new Observer(context, name, false).observe(everything, patience));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while asking the arbiter");
    }
  }

  @Override
  public String self() {
    return registry.hosts().self();
  }

  @Override
  public Records records() {
    return registry.records();
  }

  @Override
  public String newId() {
    return MachineFolder.newId();
  }

  @Override
  public Promise<Fleet> read() {
    return loop.call(registry::read);
  }

  @Override
  public Promise<Fleet> read(String machine) {
    return loop.call(() -> registry.read(machine));
  }

  @Override
  public Promise<Verdict> attempt(Write write, Duration timeout) {
    return loop.call(() -> registry.attempt(write, timeout));
  }

  @Override
  public Promise<Void> store(Blueprint blueprint) {
    return loop.run(() -> registry.store(blueprint));
  }

  @Override
  public Promise<ReplicaReport> status(HostAndPort replica, Duration patience) {
    return loop.call(() -> OfferedMachine.status(replica, registry.tls(), patience));
  }

  @Override
  public Promise<Original> original(HostAndPort host, String machine, KeptCopy files) {
    return loop.call(
        () ->
            new RemoteOriginal(
                registry.hosts().machine(machine),
                registry.tls(),
                host,
                MachineFolder.of(registry.hosts(), machine),
                files));
  }

  @Override
  public Promise<ReplicaReport> order(
      HostAndPort replica, String machine, Kind kind, Duration patience) {
    return loop.call(
        () ->
            Orders.give(
                replica, registry.tls(), registry.hosts().machine(machine), kind, patience));
  }
}
