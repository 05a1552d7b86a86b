package vmft.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import vmft.bench.Guest.Phase;
import vmft.cluster.DiskServer;
import vmft.setup.GuestFolder;

/**
 * What protection costs a guest's disk over the network, in throughput and in log.
 *
 * @param factor multiplies the amount of data
 */
record DiskBenchmark(Workbench bench, GuestFolder linux, int factor) {
  /** Data that the workload moves in a phase, for each unit of its factor. */
  private static final double SEQUENTIAL_MIB = 8;

  private static final double RANDOM_MIB = 1_000 * 4 / 1_024.0;
  private static final int DISK_MIB = 64;
  private static final String ALONE = Workbench.ALONE;
  private static final String SEPARATE = "separate disks";
  static final String LOGGED = "reads in the log";
  static final String BACKUP_READS = "the backup reads";

  /** One section for each phase. */
  void measure() throws IOException, InterruptedException {
    measure(List.of(ALONE, LOGGED, BACKUP_READS, SEPARATE), this::add);
  }

  void measure(List<String> contenders, BiConsumer<Phase, Map<String, Lap>> results)
      throws IOException, InterruptedException {
    Guest guest =
        Guest.linux(
            linux,
            "disk " + factor,
            "sequential-write",
            "sequential-read",
            "random-write",
            "random-read");
    Map<String, Workbench.Contender> all = new LinkedHashMap<>();
    all.put(ALONE, () -> run(guest, 0, "", "log"));
    all.put(LOGGED, () -> run(guest, 1, "", "log"));
    all.put(BACKUP_READS, () -> run(guest, 1, "", "backup"));
    all.put(SEPARATE, () -> run(guest, 1, ",mode=separate", "log"));
    all.keySet().retainAll(contenders);
    bench.compare(guest, all, results);
  }

  /** The server remembers the owner of an image, so each run needs a new one. */
  private Transcript run(Guest guest, int backups, String mode, String reads)
      throws IOException, InterruptedException {
    DiskServer disk = bench.startDisk(DISK_MIB);
    DiskServer other = mode.isEmpty() ? disk : bench.startDisk(DISK_MIB);
    List<String> first = List.of("--disk=" + disk.uri() + mode, "--disk-reads=" + reads);
    List<String> second = List.of("--disk=" + other.uri() + mode, "--disk-reads=" + reads);
    try {
      return backups == 0 ? bench.run(guest, first, () -> 0) : bench.runPair(guest, first, second);
    } finally {
      for (DiskServer each : List.of(disk, other)) {
        each.process().close();
        Files.deleteIfExists(each.image());
      }
    }
  }

  private void add(Phase phase, Map<String, Lap> laps) {
    double mib = factor * (phase.name().startsWith("random") ? RANDOM_MIB : SEQUENTIAL_MIB);
    Sheet sheet =
        bench.sheet(
            "Disk: " + phase.name(),
            "the disk throughput a guest loses to protection, and the log it causes");
    sheet.note("%.0f MiB in each run".formatted(mib));
    sheet.note(
        "the log of the last 0.2 s of a phase may be missing, so rates of short phases are rough");
    laps.forEach((name, lap) -> sheet.add(name, "MiB/s", lap.mibPerSecond(mib)));
    Lap alone = laps.remove(ALONE);
    laps.forEach((name, lap) -> {
      sheet.add(name + " / alone, throughput", "", alone.over(lap, Lap::wallNanos));
      sheet.add("log, " + name, "Mbit/s", lap.logMbitPerSecond());
      sheet.add("log for each byte moved, " + name, "B", lap.logBytes() / (mib * (1 << 20)));
    });
  }
}
