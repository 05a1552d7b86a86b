package vmft.soak;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import vmft.bench.Proc;
import vmft.cli.Ranges;
import vmft.cli.TlsOptions;
import vmft.cluster.Cluster;
import vmft.cluster.ClusterException;
import vmft.cluster.Pair;
import vmft.cluster.VmftProcess;
import vmft.demo.linux.LinuxBoot;
import vmft.demo.scenario.ClientHost;
import vmft.demo.scenario.Demo;
import vmft.demo.scenario.Proof;
import vmft.event.Event;
import vmft.picture.PictureData.Check;
import vmft.replica.Milestone;
import vmft.replica.ReplicaStatus;
import vmft.setup.GuestFolder;

/** {@code vmft soak}: mixed load on a protected Linux for a long time. */
@Command(
    name = "soak",
    subcommands = {
      SoakDiskCommand.class,
      SoakPowerCommand.class,
      SoakNetworkCommand.class,
      SoakConnectionsCommand.class,
      SoakApplicationsCommand.class,
      SoakExamplesCommand.class,
      SoakCompilersCommand.class,
      SoakHostsCommand.class,
      SoakBackupsCommand.class,
      SoakDamageCommand.class,
      SoakBlackoutCommand.class,
      SoakMachinesCommand.class,
      SoakUpgradeCommand.class
    },
    description = {
      "Run mixed load on a protected Linux for as long as you like.",
      "The load is processes, gzip, checksums, pings and sleep. The replicas compare their state"
          + " throughout.",
      ""
    },
    footer = {
      "",
      "Prints one line a minute. At the end the guest powers off, and all of its memory is"
          + " compared."
    })
public final class SoakCommand extends Demo {

  /** A soak asks whether the replicas stay identical, not how fast a failure is noticed. */
  private static final String PATIENT = "--silence-limit=30000";

  private static final int GATEWAY = 2;
  private static final int WEEK_MINUTES = 7 * 24 * 60;

  /** A digest of all memory pauses the guest, so only every eighth one includes it. */
  private static final int FULL_DIGEST_EACH = 8;

  /** The time allowed for booting and for pauses between rounds, beyond the minutes of load. */
  private static final long GRACE_NANOS = TimeUnit.MINUTES.toNanos(10);

  /** What a replica may use beyond the guest's memory. */
  static final int MEMORY_MARGIN_MIB = 300;

  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** What the workload {@code mixed} prints on the guest's console. */
  private static final Pattern ROUND = Pattern.compile("mixed: round (\\d+) checksum");

  /** Printed by the guest's init when the workload found no error. */
  private static final String SUCCESS = "vmft: ended with 0";

  @Option(
      names = "--minutes",
      paramLabel = "N",
      defaultValue = "60",
      description = "Minutes of load, 1 to " + WEEK_MINUTES + " (default ${DEFAULT-VALUE}).")
  private int minutes;

  @Option(
      names = "--guest",
      paramLabel = "NAME",
      defaultValue = "linux",
      description = "Name or folder of a Linux guest (default ${DEFAULT-VALUE}).")
  private String guest;

  @Option(names = "--trace", description = "Record the logs of both replicas in trace files.")
  private boolean trace;

  private Path guestFolder;
  private long primaryPeakMib;
  private long backupPeakMib;
  private long maxLagNanos;

  /** The outcome, also printed by {@code --json}. */
  private record Results(
      boolean verdict,
      double seconds,
      int rounds,
      long instructions,
      long logBytes,
      double logBytesPerSecond,
      long digestsEqual,
      double maxLagMillis,
      long primaryPeakMib,
      long backupPeakMib,
      List<Check> checks)
      implements Result {}

  @Override
  protected void checkOptions() {
    Ranges.require("--minutes", minutes, 1, WEEK_MINUTES);
    guestFolder = LinuxBoot.guest("linux", guest);
  }

  @Override
  protected Result run() throws IOException, InterruptedException {
    String load =
        LinuxBoot.append(guestFolder, "vmft.run=\"/usr/share/vmft/mixed " + minutes + "\"");
    List<String> options = List.of(load, PATIENT, "--full-digest-each=" + FULL_DIGEST_EACH);
    try (Cluster cluster = new Cluster(folder)) {
      cluster.startServices(false);
      Pair pair =
          new Pair(
              cluster, folder, new Pair.Settings(guestFolder.toString(), false, trace, options));
      // The guest pings the gateway, so it must be there before the guest.
      try (ClientHost gateway =
          ClientHost.attach(cluster.switchAddress(), TlsOptions.usual(), GATEWAY)) {
        pair.protect();
        screen.announceProtection(
            minutes + " min of load begin; the guest pings " + gateway.stack().address());
        long start = System.nanoTime();
        long deadline = start + TimeUnit.MINUTES.toNanos(minutes) + GRACE_NANOS;
        for (int minute = 1; bothRun(pair) && System.nanoTime() < deadline; minute++) {
          watchOneMinute(pair, minute);
        }
        return results(pair, start);
      }
    }
  }

  private static boolean bothRun(Pair pair) {
    return pair.primary().isAlive() && pair.backup().isAlive();
  }

  /** Samples often, because peaks between two samples are missed. */
  private void watchOneMinute(Pair pair, int minute) throws IOException, InterruptedException {
    long start = System.nanoTime();
    long logBytes = pair.primary().status().map(it -> it.log().logBytes()).orElse(0L);
    long lagNanos = 0;
    while (bothRun(pair) && secondsSince(start) < 60) {
      primaryPeakMib = Math.max(primaryPeakMib, mebibytes(pair.primary().pid(), "VmHWM"));
      backupPeakMib = Math.max(backupPeakMib, mebibytes(pair.backup().pid(), "VmHWM"));
      lagNanos =
          Math.max(lagNanos, pair.primary().status().map(it -> it.pace().lagNanos()).orElse(0L));
      TimeUnit.MILLISECONDS.sleep(500);
    }
    maxLagNanos = Math.max(maxLagNanos, lagNanos);
    if (bothRun(pair)) {
      screen.progress(
          "%4d min  %s  round %d, %,d M instructions, log %.0f kB/s, lag <= %d ms, %d digests equal, %d + %d MiB",
          minute,
          pair.isProtected() ? "PROTECTED" : "NOT PROTECTED",
          rounds(console(pair)).length,
          status(pair.primary()).count() / 1_000_000,
          (status(pair.primary()).log().logBytes() - logBytes) / secondsSince(start) / 1e3,
          lagNanos / 1_000_000,
          status(pair.backup()).log().digestsCompared(),
          mebibytes(pair.primary().pid(), "VmRSS"),
          mebibytes(pair.backup().pid(), "VmRSS"));
    }
  }

  /** A process's physical memory: now, or at its peak. 0 once it has ended. */
  static long mebibytes(long pid, String which) {
    return (Proc.number(pid, "status", which) + 1023) >> 10;
  }

  private static ReplicaStatus status(VmftProcess replica) {
    return replica
        .status()
        .orElseThrow(() -> new ClusterException(replica.name() + " has reported no status"));
  }

  private static String console(Pair pair) throws IOException {
    return Files.readString(pair.console("primary"), ISO_8859_1);
  }

  private Result results(Pair pair, long start) throws IOException, InterruptedException {
    OptionalInt primaryExit = pair.primary().awaitExit(TIMEOUT);
    OptionalInt backupExit = pair.backup().awaitExit(TIMEOUT);
    double seconds = secondsSince(start);
    long instructions = status(pair.primary()).count();
    long logBytes = status(pair.primary()).log().logBytes();
    long digests = status(pair.backup()).log().digestsCompared();
    int guestMib = GuestFolder.read(guestFolder).memoryMiB();
    Proof proof = new Proof();
    proof.add(checkWorkload(console(pair)));
    proof.add(checkDigests(digests, backupExit));
    proof.add(checkProtection(primaryExit, pair.primary().events(), pair.backup().events()));
    proof.add(checkMemory("primary", primaryPeakMib, guestMib));
    proof.add(checkMemory("backup", backupPeakMib, guestMib));
    double lag = maxLagNanos / 1e6;
    screen.heading(
        text(
            "%.0f s, %,d instructions, %,d bytes of log, lag at most %.0f ms",
            seconds, instructions, logBytes, lag));
    screen.conclude(proof, "the replicas stayed identical, within their memory limit.");
    return new Results(
        proof.passed(),
        seconds,
        rounds(console(pair)).length,
        instructions,
        logBytes,
        logBytes / seconds,
        digests,
        lag,
        primaryPeakMib,
        backupPeakMib,
        proof.checks());
  }

  /** The numbers of the rounds that the guest has reported. */
  private static int[] rounds(String console) {
    return ROUND.matcher(console).results().mapToInt(it -> Integer.parseInt(it.group(1))).toArray();
  }

  static Check checkWorkload(String console) {
    int[] rounds = rounds(console);
    boolean inOrder = Arrays.equals(rounds, IntStream.rangeClosed(1, rounds.length).toArray());
    boolean succeeded = console.contains(SUCCESS);
    return new Check(
        rounds.length > 0 && inOrder && succeeded,
        "the workload ran to its end and found no error",
        rounds.length
            + " rounds"
            + (inOrder ? "" : ", some missing")
            + (succeeded ? "" : "; it did not succeed"));
  }

  static Check checkDigests(long compared, OptionalInt backupExit) {
    return new Check(
        compared > 0 && backupExit.equals(OptionalInt.of(0)),
        "the backup's state was identical at every digest, finally including all memory",
        "%d digests, %s".formatted(compared, Proof.describe(backupExit)));
  }

  static Check checkProtection(
      OptionalInt primaryExit, List<Event> ofPrimary, List<Event> ofBackup) {
    List<Milestone.Kind> alarms =
        List.of(Milestone.Kind.SUSPECTED, Milestone.Kind.HALTED, Milestone.Kind.LIVE);
    Optional<Event> alarm =
        Stream.concat(ofPrimary.stream(), ofBackup.stream())
            .filter(event -> alarms.stream().anyMatch(event::is))
            .findFirst();
    return new Check(
        alarm.isEmpty() && primaryExit.equals(OptionalInt.of(0)),
        "the machine was protected to its end",
        alarm.map(Event::toString).orElse("no false alarm, " + Proof.describe(primaryExit)));
  }

  static Check checkMemory(String replica, long peakMib, int guestMib) {
    return new Check(
        peakMib > 0 && peakMib <= guestMib + MEMORY_MARGIN_MIB,
        "the %s used at most %d MiB beyond the guest's %d"
            .formatted(replica, MEMORY_MARGIN_MIB, guestMib),
        "%d MiB".formatted(peakMib));
  }
}
