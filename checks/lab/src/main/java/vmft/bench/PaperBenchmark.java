package vmft.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import vmft.bench.Guest.Phase;
import vmft.bench.Service.Load;
import vmft.bench.Workbench.Contender;
import vmft.cli.JavaCommand;
import vmft.cluster.Cluster;
import vmft.cluster.DiskServer;
import vmft.core.DurableFile;
import vmft.net.Publication;
import vmft.setup.GuestFolder;

/**
 * The evaluation of the VMware FT paper, its §5, with the paper's figures beside ours. Each
 * workload runs once without a backup and once with one, on the same disk server and network.
 *
 * @param programs has the programs of {@link ProgramsBenchmark}
 * @param database has PostgreSQL and its client
 * @param linux a small guest, for streams and disks
 */
record PaperBenchmark(
    Workbench bench, GuestFolder programs, NativePackages database, GuestFolder linux) {
  private static final String ALONE = Workbench.ALONE;
  private static final String PROTECTED = Workbench.PROTECTED;
  private static final String TWINS = "two machines without backups";
  private static final String SPEED = "speed, protected / alone";
  private static final String THREAD = "the same by CPU time of the guest's thread";
  private static final String LOG = "log";
  private static final String MBIT = "Mbit/s";

  private static final Phase IDLE = Phase.workload("idle");
  private static final Phase TRANSACTIONS = Phase.workload("transactions");
  private static final int VOLUME_MIB = 1024;

  void measure() throws IOException, InterruptedException {
    measurePrograms();
    measureDatabase();
    int mib = bench.quick() ? 16 : 128;
    new StreamBenchmark(bench, linux, mib).measure((phase, laps) -> addStream(phase, laps, mib));
    new DiskBenchmark(bench, linux, bench.quick() ? 1 : 4)
        .measure(List.of(DiskBenchmark.LOGGED, DiskBenchmark.BACKUP_READS), this::addReads);
  }

  /** Runs SQLite and gcc. The first compilation only warms up Java's compilers. */
  private void measurePrograms() throws IOException, InterruptedException {
    String workload =
        bench.quick() ? "programs sqlite gcc" : "programs gcc >/dev/null; programs 4 sqlite gcc";
    Guest guest = Guest.linux(programs, workload, "sqlite", "gcc");
    Contender alone = () -> bench.run(guest, List.of(), () -> 0);
    Map<String, Contender> all = both(alone, () -> bench.runPair(guest, List.of(), List.of()));
    all.put(TWINS, () -> runBesideTwin(guest, alone));
    bench.compare(
        guest,
        all,
        (phase, laps) -> {
          if (phase.name().equals("gcc")) {
            add(sheet("a compilation", "gcc; the paper compiles a kernel"), laps, "0.95", "3.0");
          } else {
            String what = "SQLite in memory; the paper has SPECjbb2005";
            add(sheet("a computing job", what), laps, "0.98", "1.5");
          }
        });
  }

  /**
   * Runs a machine while a second one does the same. Cores that share caches or execution units
   * slow each other down, and a pair on two hosts would not pay for that.
   */
  private static Transcript runBesideTwin(Guest guest, Contender machine)
      throws IOException, InterruptedException {
    try (Session twin = new Session("twin", JavaCommand.of(List.of(), guest.arguments("run")))) {
      Transcript transcript = machine.run();
      twin.finish();
      return transcript;
    }
  }

  private void measureDatabase() throws IOException, InterruptedException {
    GuestFolder folder = database.guest();
    Guest guest =
        Guest.linuxWith(
            folder, folder.append() + " vmft.volume=/data", List.of(TRANSACTIONS, IDLE));
    bench.compare(
        guest,
        both(() -> runDatabase(guest, false), () -> runDatabase(guest, true)),
        (phase, laps) -> {
          if (phase.equals(IDLE)) {
            addIdle(laps);
          } else {
            addDatabase(laps);
          }
        });
  }

  private Transcript runDatabase(Guest guest, boolean guarded)
      throws IOException, InterruptedException {
    Service service = Service.POSTGRESQL;
    int port = Cluster.freePort().port();
    Path image = Files.createTempFile(bench.scratch(""), "volume", ".img");
    DurableFile.resize(image, (long) VOLUME_MIB << 20);
    DiskServer disk = bench.startDisk(image);
    try {
      return bench.runOnNetwork(
          guest,
          guarded,
          List.of(Publication.parse("127.0.0.1:" + port + ":" + service.guestPort())),
          List.of("--disk=" + disk.uri()),
          server -> useDatabase(new ServiceClient(service, database, server, "127.0.0.1", port)));
    } finally {
      disk.process().close();
      Files.delete(image);
    }
  }

  /** Runs pgbench, then idles. The first transactions only warm up Java's compilers. */
  private void useDatabase(ServiceClient client) throws IOException, InterruptedException {
    Session server = client.server();
    Load load = client.service().loads().get(0);
    client.prepare();
    client.apply(load, 0, 2L * transactions());
    server.mark(TRANSACTIONS.from());
    client.apply(load, 0, transactions());
    server.mark(TRANSACTIONS.to());
    TimeUnit.SECONDS.sleep(1); // the log's size is sampled
    server.mark(IDLE.from());
    TimeUnit.SECONDS.sleep(bench.quick() ? 2 : 4);
    server.mark(IDLE.to());
    server.kill();
  }

  private int transactions() {
    return bench.quick() ? 200 : 2000;
  }

  private void addDatabase(Map<String, Lap> laps) {
    Sheet sheet = sheet("a database", "PostgreSQL under pgbench; the paper has Oracle and MS-SQL");
    add(sheet, laps, "0.99 and 0.94", "12 and 18");
    laps.forEach((name, lap) ->
        sheet.add("transactions, " + name, "1/s", transactions() * 1e9 / lap.wallNanos()));
    sheet.note("four connections wait for the backup at each statement; the paper has 80 and 16");
  }

  private void addIdle(Map<String, Lap> laps) {
    Sheet sheet = sheet("an idle guest", "the same database without clients");
    sheet.add(LOG, MBIT, laps.get(PROTECTED).logMbitPerSecond());
    sheet.quotePaper(LOG, "0.5 to 1.5");
    laps.forEach((name, lap) ->
        sheet.add(
            "the guest's thread, " + name, "% core", 100.0 * lap.cpuNanos() / lap.wallNanos()));
  }

  /** The paper's figures are those with a logging channel of 1 and of 10 Gbit/s. */
  private void addStream(Phase phase, Map<String, Lap> laps, int mib) {
    boolean sends = phase.name().equals("send");
    Sheet sheet =
        sheet(
            sends ? "a stream sent" : "a stream received",
            "one TCP connection; the paper has netperf, with a log over 1 and over 10 Gbit/s");
    add(
        sheet,
        laps,
        sends ? "0.91 and 0.99" : "0.64 and 0.91",
        sends ? "42 and 60" : "730 and 990");
    laps.forEach(
        (name, lap) -> sheet.add(name, MBIT, lap.mibPerSecond(mib) * (1 << 20) * Byte.SIZE / 1e6));
    sheet.quotePaper(ALONE, "940");
    sheet.quotePaper(PROTECTED, sends ? "855 and 935" : "604 and 860");
    sheet.note("the network's cable limits the paper's streams, and the processors limit ours");
  }

  private void addReads(Phase phase, Map<String, Lap> laps) {
    if (!phase.name().equals("random-read")) {
      return;
    }
    Sheet sheet =
        sheet(
            "disk reads on the backup",
            "random reads of 4 KiB; the paper has its two databases, which also do other work");
    Lap logged = laps.get(DiskBenchmark.LOGGED);
    Lap read = laps.get(DiskBenchmark.BACKUP_READS);
    String speed = "speed, the backup reads / reads in the log";
    sheet.add(speed, "", logged.over(read, Lap::wallNanos));
    sheet.quotePaper(speed, "0.96 and 0.99");
    laps.forEach((name, lap) -> sheet.add("log, " + name, MBIT, lap.logMbitPerSecond()));
    sheet.quotePaper("log, " + DiskBenchmark.LOGGED, "12 and 18");
    sheet.quotePaper("log, " + DiskBenchmark.BACKUP_READS, "3 and 8");
  }

  /** Adds the columns of the paper's table 1. */
  private static void add(Sheet sheet, Map<String, Lap> laps, String speed, String log) {
    Lap guarded = laps.get(PROTECTED);
    sheet.add(SPEED, "", laps.get(ALONE).over(guarded, Lap::wallNanos));
    sheet.add(THREAD, "", laps.get(ALONE).over(guarded, Lap::cpuNanos));
    if (laps.containsKey(TWINS)) {
      sheet.add("the same for " + TWINS, "", laps.get(ALONE).over(laps.get(TWINS), Lap::cpuNanos));
      sheet.note("what those two machines lose is the cost of one computer, not of protection");
    }
    sheet.add(LOG, MBIT, guarded.logMbitPerSecond());
    sheet.quotePaper(SPEED, speed);
    sheet.quotePaper(LOG, log);
    sheet.note(
        "both replicas and any client share this computer's %d cores, and slow each other down"
            .formatted(Runtime.getRuntime().availableProcessors()));
  }

  private Sheet sheet(String workload, String what) {
    return bench.sheet("The paper's evaluation: " + workload, what);
  }

  private static Map<String, Contender> both(Contender alone, Contender guarded) {
    Map<String, Contender> both = new LinkedHashMap<>();
    both.put(ALONE, alone);
    both.put(PROTECTED, guarded);
    return both;
  }
}
