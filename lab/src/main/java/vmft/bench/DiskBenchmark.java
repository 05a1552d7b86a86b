package vmft.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import vmft.bench.Guest.Phase;
import vmft.bench.Section.Figure;
import vmft.cluster.DiskServer;
import vmft.setup.GuestFolder;

/** What protection costs a guest's disk over the network, in throughput and in log. */
final class DiskBenchmark {
  /** Data that the workload moves in a phase, for each unit of its factor. */
  private static final double SEQUENTIAL_MIB = 8;

  private static final double RANDOM_MIB = 1_000 * 4 / 1_024.0;
  private static final int DISK_MIB = 64;

  private final Workbench bench;
  private final int factor;
  private final Guest guest;
  private final List<Row> rows;

  /** How the guest is protected, and who reads from the disk. */
  private enum Mode {
    ALONE("alone", "", "log"),
    READS_LOGGED("reads in the log", "", "log"),
    BACKUP_READS("the backup reads", "", "backup"),
    SEPARATE_DISKS("separate disks", ",mode=separate", "log");

    private final String title;
    private final String uriSuffix;
    private final String diskReads;

    Mode(String title, String uriSuffix, String diskReads) {
      this.title = title;
      this.uriSuffix = uriSuffix;
      this.diskReads = diskReads;
    }

    List<String> options(DiskServer disk) {
      return List.of("--disk", disk.uri() + uriSuffix, "--disk-reads", diskReads);
    }
  }

  /**
   * @param factor multiplies the amount of data
   */
  DiskBenchmark(Workbench bench, GuestFolder linux, int factor) {
    this.bench = bench;
    this.factor = factor;
    guest = Guest.linuxDisk(linux, factor);
    rows = Stream.of(Mode.values()).map(mode -> new Row(mode.title, () -> run(mode))).toList();
  }

  private Map<Phase, Lap> run(Mode mode) throws IOException, InterruptedException {
    // The server remembers the owner of an image, so each run needs a new one.
    DiskServer disk = bench.startDisk(DISK_MIB);
    DiskServer other = mode == Mode.SEPARATE_DISKS ? bench.startDisk(DISK_MIB) : disk;
    try {
      return mode == Mode.ALONE
          ? bench.run(mode.title, guest, mode.options(disk))
          : bench.runPair(mode.title, guest, mode.options(disk), mode.options(other));
    } finally {
      for (DiskServer each : List.of(disk, other)) {
        each.process().close();
        Files.deleteIfExists(each.image());
      }
    }
  }

  /** One section for each phase. */
  List<Section> measure(int repetitions) throws IOException, InterruptedException {
    String load = Workbench.loadNote();
    Row.runInTurn(rows, repetitions, step -> bench.progress("disk, " + step));
    return guest.phases().stream().map(phase -> section(phase, load)).toList();
  }

  private Section section(Phase phase, String load) {
    double mib = factor * (phase.name().startsWith("random") ? RANDOM_MIB : SEQUENTIAL_MIB);
    List<Figure> figures = new ArrayList<>();
    for (Row row : rows) {
      double[] throughput = row.values(phase, lap -> mib * 1e9 / lap.wallNanos());
      figures.add(Figure.of(row.name(), "MiB/s", throughput));
    }
    Row alone = rows.get(0);
    List<Row> guarded = rows.subList(1, rows.size());
    for (Row row : guarded) {
      double[] ratio = row.speedOver(alone, phase, Lap::wallNanos);
      figures.add(Figure.of(row.name() + " / alone, throughput", "", ratio));
    }
    for (Row row : guarded) {
      double[] rate = row.values(phase, lap -> lap.logBytesPerSecond() * 8 / 1e6);
      figures.add(Figure.of("log, " + row.name(), "Mbit/s", rate));
    }
    for (Row row : guarded) {
      double[] share = row.values(phase, lap -> lap.logBytes() / (mib * (1 << 20)));
      figures.add(Figure.of("log for each byte moved, " + row.name(), "B", share));
    }
    return new Section(
        "Disk: " + phase.name(),
        "the disk throughput a guest loses to protection, and the log it causes",
        figures,
        List.of(
            "%.0f MiB in each run; %s".formatted(mib, load),
            "the log of the last 0.2 s of a phase may be missing, so rates of short phases are"
                + " rough"));
  }
}
