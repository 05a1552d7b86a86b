package vmft.host.adapters;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import vmft.channel.HostAndPort;
import vmft.control.Registry;
import vmft.control.ReplicaReport;
import vmft.control.ReplicaRequest;
import vmft.host.files.MachineFolder;
import vmft.host.files.RemoteOriginal;
import vmft.host.loops.ClusterClient;
import vmft.host.loops.Decisions;
import vmft.host.loops.EventLoop;
import vmft.host.loops.LoopContext;
import vmft.host.loops.Original;
import vmft.host.loops.Promise;
import vmft.host.records.Blueprint;
import vmft.host.records.Fleet;
import vmft.host.records.KeptCopy;
import vmft.host.records.Records;
import vmft.host.records.Records.Write;
import vmft.run.OfferedMachine;
import vmft.run.Orders;
import vmft.tas.Reached;
import vmft.tas.TestAndSet.Verdict;

/** The real arbiter and the real replicas. Each request is a job of the loop. */
public record RemoteCluster(EventLoop loop, Registry registry) implements ClusterClient {

  public LoopContext context(Consumer<String> log) {
    return new LoopContext(loop, this, Decisions.REAL, log);
  }

  /**
   * Runs a command on a loop of its own, and waits for its result.
   *
   * @throws IOException with one line if no majority of the hosts answers
   */
  public static <T> T run(
      Registry registry, Consumer<String> log, Function<LoopContext, Promise<T>> command)
      throws IOException, InterruptedException {
    try (ThreadLoop loop = new ThreadLoop("command")) {
      return loop.await(() -> command.apply(new RemoteCluster(loop, registry).context(log)));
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
  public Promise<List<Reached>> callBack() {
    return loop.call(registry::callBack);
  }

  @Override
  public Promise<Boolean> probe(String host) {
    return loop.call(() -> registry.reaches(host));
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
    return loop.call(() ->
        new RemoteOriginal(
            registry.hosts().machine(machine),
            registry.tls(),
            host,
            MachineFolder.of(registry.hosts(), machine),
            files));
  }

  @Override
  public Promise<ReplicaReport> order(
      HostAndPort replica, String machine, ReplicaRequest request, Duration patience) {
    return loop.call(() ->
        Orders.give(replica, registry.tls(), registry.hosts().machine(machine), request, patience));
  }
}
