package vmft.watch;

import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;
import vmft.replica.ReplicaStatus;

/** Figures in the text format of Prometheus. */
final class Metrics {
  /**
   * A figure of each machine.
   *
   * @param type {@code gauge} or {@code counter}
   */
  private record Series(
      String name, String type, String help, ToDoubleFunction<ReplicaStatus> value) {}

  private static final List<Series> SERIES =
      List.of(
          new Series(
              "vmft_clients_wait",
              "gauge",
              "Whether clients wait because the backup does not acknowledge.",
              status -> status.clientsWait() == null ? 0 : 1),
          new Series(
              "vmft_term",
              "gauge",
              "Number of the term in which the machine runs. It grows with each failure.",
              ReplicaStatus::term),
          new Series(
              "vmft_log_entries_total",
              "counter",
              "Log entries that the live replica has written.",
              status -> status.log().entries()),
          new Series(
              "vmft_log_bytes_total",
              "counter",
              "Packed bytes of log that the live replica has sent.",
              status -> status.log().logBytes()),
          new Series(
              "vmft_backup_lag_seconds",
              "gauge",
              "How far the backup is behind, at most.",
              status -> status.pace().lagNanos() / 1e9),
          new Series(
              "vmft_output_hold_seconds",
              "gauge",
              "How long outputs waited lately until the backup acknowledged their log.",
              status -> status.pace().holdNanos() / 1e9));

  private Metrics() {}

  static String of(Collection<MachineHistory> machines) {
    StringBuilder text = new StringBuilder();
    begin(text, "vmft_protected", "gauge", "Whether the machine survives the loss of either host.");
    machines.forEach(it -> add(text, "vmft_protected", it, it.isProtected() ? 1 : 0));
    begin(text, "vmft_answers", "gauge", "Whether a replica of the machine answers.");
    machines.forEach(it -> add(text, "vmft_answers", it, it.isSilent() ? 0 : 1));
    for (Series series : SERIES) {
      begin(text, series.name, series.type, series.help);
      for (MachineHistory machine : machines) {
        machine
            .last()
            .filter(last -> !machine.isSilent())
            .map(last -> series.value.applyAsDouble(last.first().status()))
            .ifPresent(value -> add(text, series.name, machine, value));
      }
    }
    return text.toString();
  }

  private static void begin(StringBuilder text, String name, String type, String help) {
    text.append("# HELP %s %s%n# TYPE %1$s %s%n".formatted(name, help, type));
  }

  private static void add(StringBuilder text, String name, MachineHistory machine, double value) {
    String label = machine.name().replace("\\", "\\\\").replace("\"", "\\\"");
    text.append(String.format(Locale.ROOT, "%s{machine=\"%s\"} %s%n", name, label, value));
  }
}
