package vmft.host.loops;

import java.util.function.Consumer;
import vmft.host.decisions.Transition;
import vmft.host.records.Holder;
import vmft.host.records.MachineRecord;
import vmft.host.records.Records.Reliance;
import vmft.host.records.Records.Write;

/**
 * What all controllers of one process share.
 *
 * @param log receives lines for the operator
 */
public record LoopContext(
    EventLoop loop, ClusterClient cluster, Decisions decisions, Consumer<String> log) {

  Notes notes() {
    return new Notes(loop::now, log);
  }

  void note(String format, Object... values) {
    log.accept(format.formatted(values));
  }

  /** The claim of the next term for a transition, whose invariants are asserted first. */
  Write claim(Transition transition, MachineRecord from, Holder to, Reliance reliance) {
    decisions.check(transition, from, to, reliance);
    return cluster.records().claim(from, to.text(), reliance);
  }
}
