package vmft.host.loops;

import java.time.Duration;
import java.util.List;
import vmft.channel.HostAndPort;
import vmft.control.Registry;
import vmft.control.ReplicaReport;
import vmft.control.ReplicaRequest;
import vmft.core.TimeLimit;
import vmft.host.records.Blueprint;
import vmft.host.records.Fleet;
import vmft.host.records.KeptCopy;
import vmft.host.records.MachineRecord;
import vmft.host.records.Records;
import vmft.host.records.Records.Write;
import vmft.tas.Reached;
import vmft.tas.TestAndSet.Verdict;

/**
 * How a controller reaches the arbiter and the replicas. A request fails with one line if no
 * majority of the hosts answers, or if the replica does not.
 */
public interface ClusterClient {
  /** A replica answers in milliseconds, unless its host is very busy. */
  Duration PATIENCE = TimeLimit.ofSeconds(3);

  /** The name of this host. */
  String self();

  Records records();

  /** A unique id for a claim. */
  String newId();

  /** Asks every other host whom it reaches at this host's address. It needs no majority. */
  Promise<List<Reached>> callBack();

  /** Whether another host answers a full packet within {@link #PATIENCE}. It needs no majority. */
  Promise<Boolean> probe(String host);

  /** Reads all hosts and machines. */
  Promise<Fleet> read();

  /** Reads all hosts, and at least this machine. */
  Promise<Fleet> read(String machine);

  /** Reads one machine again, just before a step that an outdated record would make harmful. */
  default Promise<MachineRecord> readAgain(String machine) {
    return read(machine).map(it -> it.machine(machine));
  }

  /** Makes a claim once; see {@link Registry#attempt}. */
  Promise<Verdict> attempt(Write write, Duration timeout);

  /** Makes a claim; see {@link Registry#write}. */
  default Promise<Boolean> write(Write write) {
    return attempt(write, Registry.TIMEOUT)
        .then(verdict ->
            verdict == Verdict.UNKNOWN
                ? Promise.failed(Registry.noMajority())
                : Promise.of(verdict == Verdict.WON));
  }

  /** Stores a blueprint, so that a description can name it. */
  Promise<Void> store(Blueprint blueprint);

  /** Asks the replica at an address, whichever machine it runs. */
  Promise<ReplicaReport> status(HostAndPort replica, Duration patience);

  /** Asks {@code vmft host} at an address for these files. Fails if it lacks any. */
  Promise<Original> original(HostAndPort host, String machine, KeptCopy files);

  /** A replica of another machine refuses the order. */
  Promise<ReplicaReport> order(
      HostAndPort replica, String machine, ReplicaRequest request, Duration patience);
}
