package vmft.watch;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import vmft.replica.ReplicaStatus;

/** Figures in the text format of Prometheus. */
final class Metrics {
  private enum Type {
    GAUGE,
    COUNTER
  }

  /**
   * A figure of each machine that answers.
   *
   * @param name a counter's gets the suffix {@code _total}
   */
  private record Series(
      String name, Type type, String help, ToDoubleFunction<ReplicaStatus> value) {}

  private static final List<Series> SERIES =
      List.of(
          new Series(
              "vmft_term",
              Type.GAUGE,
              "Number of the term in which the machine runs. It grows with each failure.",
              ReplicaStatus::term),
          new Series(
              "vmft_log_entries",
              Type.COUNTER,
              "Log entries that the live replica has written.",
              status -> status.log().entries()),
          new Series(
              "vmft_log_bytes",
              Type.COUNTER,
              "Packed bytes of log that the live replica has sent.",
              status -> status.log().logBytes()),
          new Series(
              "vmft_backup_lag_seconds",
              Type.GAUGE,
              "How far the backup is behind, at most.",
              status -> status.pace().lagNanos() / 1e9),
          new Series(
              "vmft_output_hold_seconds",
              Type.GAUGE,
              "How long outputs waited lately until the backup acknowledged their log.",
              status -> status.pace().holdNanos() / 1e9));

  private Metrics() {}

  /**
   * @param known with different names
   * @param certificateEnd of this host; empty without a certificate
   */
  static String of(
      Collection<MachineHistory> known, Optional<Votes> votes, Optional<Instant> certificateEnd) {
    List<MachineHistory> machines = known.stream().filter(it -> !it.isStopped()).toList();
    MetricSnapshots.Builder all = MetricSnapshots.builder();
    all.metricSnapshot(
        gauge(
            "vmft_protected",
            "Whether clients are served, and will be after the loss of any one host.",
            values(machines, it -> it.isProtected() ? 1 : 0)));
    all.metricSnapshot(
        gauge(
            "vmft_answers",
            "Whether a replica of the machine answers.",
            values(machines, it -> it.answers() ? 1 : 0)));
    List<MachineHistory> answering =
        machines.stream().filter(it -> !it.isSilent() && it.last().isPresent()).toList();
    all.metricSnapshot(
        gauge(
            "vmft_clients_wait",
            "Whether the machine runs, but its clients get no answers.",
            values(answering, it -> it.clientsWait() ? 1 : 0)));
    votes.ifPresent(it -> add(it, all));
    for (Series series : SERIES) {
      Map<Labels, Double> values =
          values(
              answering,
              it -> series.value.applyAsDouble(it.last().orElseThrow().first().status()));
      all.metricSnapshot(
          series.type == Type.GAUGE
              ? gauge(series.name, series.help, values)
              : counter(series.name, series.help, values));
    }
    certificateEnd.ifPresent(
        end ->
            all.metricSnapshot(
                gauge(
                    "vmft_certificate_expiry_timestamp_seconds",
                    "When the certificate that this host uses expires, in seconds since 1970.",
                    Map.of(Labels.EMPTY, (double) end.getEpochSecond()))));
    return text(all.build());
  }

  private static void add(Votes votes, MetricSnapshots.Builder all) {
    all.metricSnapshot(
        gauge(
            "vmft_arbiter_answers",
            "Whether a majority of the hosts answers.",
            Map.of(Labels.EMPTY, votes.answers() ? 1.0 : 0)));
    all.metricSnapshot(
        gauge("vmft_hosts", "Hosts of the list.", Map.of(Labels.EMPTY, (double) votes.listed())));
    if (votes.answers()) {
      all.metricSnapshot(
          gauge(
              "vmft_voting_hosts",
              "Hosts whose part of the arbiter runs.",
              Map.of(Labels.EMPTY, (double) votes.voting())));
    }
  }

  private static Map<Labels, Double> values(
      Collection<MachineHistory> machines, ToDoubleFunction<MachineHistory> value) {
    return machines.stream()
        .collect(Collectors.toMap(it -> Labels.of("machine", it.name()), value::applyAsDouble));
  }

  private static GaugeSnapshot gauge(String name, String help, Map<Labels, Double> values) {
    GaugeSnapshot.Builder gauge = GaugeSnapshot.builder().name(name).help(help);
    values.forEach(
        (labels, value) ->
            gauge.dataPoint(GaugeDataPointSnapshot.builder().labels(labels).value(value).build()));
    return gauge.build();
  }

  private static CounterSnapshot counter(String name, String help, Map<Labels, Double> values) {
    CounterSnapshot.Builder counter = CounterSnapshot.builder().name(name).help(help);
    // The library refuses a negative count, and one wrong replica must not hide all other figures.
    values.forEach(
        (labels, value) ->
            counter.dataPoint(
                CounterDataPointSnapshot.builder()
                    .labels(labels)
                    .value(Math.max(0, value))
                    .build()));
    return counter.build();
  }

  private static String text(MetricSnapshots metrics) {
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    try {
      PrometheusTextFormatWriter.create().write(text, metrics);
    } catch (IOException e) {
      throw new UncheckedIOException(e); // it writes to memory
    }
    return text.toString(UTF_8);
  }
}
