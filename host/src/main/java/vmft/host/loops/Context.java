package vmft.host.loops;

import java.util.function.Consumer;

/**
 * What all controllers of one process share.
 *
 * @param log receives lines for the operator
 */
public record Context(
    EventLoop loop, ClusterClient cluster, Decisions decisions, Consumer<String> log) {

  Notes notes() {
    return new Notes(loop::now, log);
  }

  void note(String format, Object... values) {
    log.accept(format.formatted(values));
  }
}
