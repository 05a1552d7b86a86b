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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import vmft.control.GuestDeath;
import vmft.host.records.Reach;
import vmft.host.records.VolumeReport;
import vmft.mail.ServicesReport;
import vmft.replica.ReplicaStatus;

/** Figures in the text format of Prometheus. */
final class Metrics {
  private final MetricSnapshots.Builder all = MetricSnapshots.builder();

  private Metrics() {}

  /**
   * @param known with different names
   * @param certificateEnd of this host; empty without a certificate
   */
  static String of(
      Collection<MachineHistory> known, Optional<Votes> votes, Optional<Instant> certificateEnd) {
    List<MachineHistory> machines = known.stream().filter(it -> !it.isStopped()).toList();
    Metrics metrics = new Metrics();
    metrics.addMachines(machines);
    metrics.addRepairs(known);
    metrics.addArchives(machines);
    metrics.addAnswering(
        machines.stream().filter(it -> !it.isSilent() && it.last().isPresent()).toList());
    votes.ifPresent(metrics::addVotes);
    certificateEnd.ifPresent(metrics::addCertificate);
    return metrics.text();
  }

  private void addMachines(List<MachineHistory> machines) {
    gauge(
        "vmft_protected",
        "Whether clients are served, and will be after the loss of any one host.",
        values(machines, it -> it.isProtected() ? 1 : 0));
    gauge(
        "vmft_tolerated_failures",
        "How many hosts may fail at once, whichever they are; their votes count, too.",
        values(machines, MachineHistory::toleratedFailures));
    gauge(
        "vmft_answers",
        "Whether a replica of the machine answers.",
        values(machines, it -> it.answers() ? 1 : 0));
  }

  private void addArchives(List<MachineHistory> machines) {
    gauge(
        "vmft_archive_alarm",
        "Whether the last attempt to archive the machine has failed, or its last archive is old.",
        values(machines, it -> it.hasArchiveAlarm() ? 1 : 0));
    gauge(
        "vmft_archive_timestamp_seconds",
        "The moment of the machine's last archive, in seconds since 1970; 0 without one.",
        values(
            machines.stream().filter(it -> it.archiving().isPresent()).toList(),
            it -> (double) it.archiving().orElseThrow().run().last()));
  }

  private void addRepairs(Collection<MachineHistory> machines) {
    Map<Labels, Double> repairs = new HashMap<>();
    for (MachineHistory machine : machines) {
      machine
          .repairs()
          .forEach((host, count) ->
              repairs.put(Labels.of("machine", machine.name(), "host", host), (double) count));
    }
    counter(
        "vmft_repairs", "Blocks and files that a host has repaired from another copy.", repairs);
  }

  private void addAnswering(List<MachineHistory> machines) {
    gauge(
        "vmft_clients_wait",
        "Whether the machine runs, but its clients get no answers.",
        values(machines, it -> it.clientsWait() ? 1 : 0));
    gauge(
        "vmft_term",
        "Number of the term in which the machine runs. It grows with each failure.",
        values(machines, it -> status(it).term()));
    counter(
        "vmft_log_entries",
        "Log entries that the live replica has written.",
        values(machines, it -> status(it).log().entries()));
    counter(
        "vmft_log_bytes",
        "Packed bytes of log that the live replica has sent.",
        values(machines, it -> status(it).log().logBytes()));
    gauge(
        "vmft_backup_lag_seconds",
        "How far the backup is behind, at most.",
        values(machines, it -> status(it).pace().lagNanos() / 1e9));
    gauge(
        "vmft_output_hold_seconds",
        "How long outputs waited lately until the backup acknowledged their log.",
        values(machines, it -> status(it).pace().holdNanos() / 1e9));
    gauge(
        "vmft_damaged_blocks",
        "Blocks of the replicas' volumes that no other copy has provided.",
        values(machines, Metrics::damagedBlocks));
    counter(
        "vmft_guest_deaths",
        "Panics and hangs of the guest that the live replica has seen.",
        values(
            machines,
            it ->
                Optional.ofNullable(it.last().orElseThrow().first().death())
                    .map(GuestDeath::number)
                    .orElse(0L)
                    .doubleValue()));
    gauge(
        "vmft_services_down",
        "Services that have failed, are unhealthy or still start; 1 if the guest is dead or silent.",
        values(machines, it -> it.servicesDown().size()));
    addServices(machines.stream().filter(it -> it.services().isPresent()).toList());
  }

  private void addServices(List<MachineHistory> machines) {
    Map<Labels, Double> up = new HashMap<>();
    Map<Labels, Double> restarts = new HashMap<>();
    for (MachineHistory machine : machines) {
      boolean isSilent =
          report(machine).isStale() || machine.last().orElseThrow().first().hasDeadGuest();
      for (ServicesReport.Service service : report(machine).services()) {
        Labels labels = Labels.of("machine", machine.name(), "service", service.name());
        up.put(labels, isSilent || service.hasProblem() || service.isPending() ? 0.0 : 1.0);
        if (!report(machine).isStale()) {
          restarts.put(labels, (double) service.restarts());
        }
      }
    }
    List<MachineHistory> fresh = machines.stream().filter(it -> !report(it).isStale()).toList();
    gauge(
        "vmft_service_up", "Whether the service runs and passes its check, or has completed.", up);
    counter(
        "vmft_service_restarts",
        "Restarts of the service after it had ended or was unhealthy.",
        restarts);
    gauge(
        "vmft_volume_size_bytes",
        "Size of the file system on the services' volume.",
        values(fresh, it -> (double) report(it).volumeBytes()));
    gauge(
        "vmft_volume_free_bytes",
        "Room that the services have left on their volume.",
        values(fresh, it -> (double) report(it).volumeFreeBytes()));
  }

  private static ServicesReport report(MachineHistory machine) {
    return machine.services().orElseThrow();
  }

  private static double damagedBlocks(MachineHistory machine) {
    return (double)
        machine.last().orElseThrow().replicas().stream()
            .flatMap(it -> Optional.ofNullable(it.reach()).map(Reach::volume).stream())
            .mapToLong(VolumeReport::damagedBlocks)
            .sum();
  }

  private static ReplicaStatus status(MachineHistory machine) {
    return machine.last().orElseThrow().first().status();
  }

  private void addVotes(Votes votes) {
    gauge(
        "vmft_arbiter_answers",
        "Whether a majority of the hosts answers.",
        votes.answers() ? 1 : 0);
    gauge("vmft_hosts", "Hosts of the list.", votes.listed());
    if (votes.answers()) {
      gauge("vmft_voting_hosts", "Hosts whose part of the arbiter runs.", votes.voting());
    }
  }

  private void addCertificate(Instant end) {
    gauge(
        "vmft_certificate_expiry_timestamp_seconds",
        "When the certificate that this host uses expires, in seconds since 1970.",
        (double) end.getEpochSecond());
  }

  private static Map<Labels, Double> values(
      Collection<MachineHistory> machines, ToDoubleFunction<MachineHistory> value) {
    return machines.stream()
        .collect(Collectors.toMap(it -> Labels.of("machine", it.name()), value::applyAsDouble));
  }

  private void gauge(String name, String help, double value) {
    gauge(name, help, Map.of(Labels.EMPTY, value));
  }

  private void gauge(String name, String help, Map<Labels, Double> values) {
    GaugeSnapshot.Builder gauge = GaugeSnapshot.builder().name(name).help(help);
    values.forEach((labels, value) ->
        gauge.dataPoint(GaugeDataPointSnapshot.builder().labels(labels).value(value).build()));
    all.metricSnapshot(gauge.build());
  }

  /** The name gets the suffix {@code _total}. */
  private void counter(String name, String help, Map<Labels, Double> values) {
    CounterSnapshot.Builder counter = CounterSnapshot.builder().name(name).help(help);
    // The library refuses a negative count, and one wrong replica must not hide all other figures.
    values.forEach((labels, value) ->
        counter.dataPoint(
            CounterDataPointSnapshot.builder().labels(labels).value(Math.max(0, value)).build()));
    all.metricSnapshot(counter.build());
  }

  private String text() {
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    try {
      PrometheusTextFormatWriter.create().write(text, all.build());
    } catch (IOException e) {
      throw new UncheckedIOException(e); // it writes to memory
    }
    return text.toString(UTF_8);
  }
}
