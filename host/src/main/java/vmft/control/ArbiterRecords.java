package vmft.control;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.tas.TestAndSet;
import vmft.tas.TestAndSet.Verdict;
import vmft.tas.TestAndSet.Winner;
import vmft.tas.raft.ArbiterGroup;
import vmft.tas.raft.RaftTestAndSet;
import vmft.tls.Hosts;
import vmft.tls.TlsSettings;

/** What the arbiter of a list of hosts knows about their machines. */
public final class ArbiterRecords implements AutoCloseable {
  /** A new process on a busy host needs seconds to connect. */
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private final TestAndSet arbiter;

  public ArbiterRecords(Hosts hosts, TlsSettings tls) {
    arbiter = new RaftTestAndSet(ArbiterGroup.of(hosts), tls);
  }

  /**
   * @throws IOException with one line if no majority of the hosts answers
   */
  public MachineRecord of(MachineId machine) throws IOException {
    return read(machine.name()).getOrDefault(machine.name(), MachineRecord.NONE);
  }

  /** All records, by the name of their machine. Otherwise like {@link #of}. */
  public Map<String, MachineRecord> all() throws IOException {
    return read("");
  }

  /** The same without those about the machines' networks. */
  public Map<String, MachineRecord> machines() throws IOException {
    Map<String, MachineRecord> records = all();
    records.keySet().removeIf(MachineNetworks::isOne);
    return records;
  }

  private Map<String, MachineRecord> read(String machine) throws IOException {
    Map<String, MachineRecord> records = new TreeMap<>();
    for (Winner won :
        await(arbiter.winners(machine, TIMEOUT))
            .orElseThrow(
                () ->
                    new IOException(
                        "no majority of the hosts answers; run ./vmft host on each of them"))) {
      records.put(won.claim().term().machine().name(), MachineRecord.of(won));
    }
    return records;
  }

  /**
   * Claims the term after this one, and so replaces its record.
   *
   * @return false if somebody else did so first, or the arbiter does not answer
   */
  public boolean replace(MachineId machine, long term, String text) {
    Term next = new Term(machine, term + 1);
    return await(arbiter.testAndSet(next, text, TIMEOUT)) == Verdict.WON;
  }

  private static <T> T await(CompletionStage<T> answer) {
    return answer.toCompletableFuture().join(); // it always comes, at the latest after the timeout
  }

  @Override
  public void close() {
    arbiter.close();
  }
}
