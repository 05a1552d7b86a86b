package vmft.soak;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import vmft.cli.Ranges;
import vmft.cli.TlsOptions;
import vmft.cluster.Cluster;
import vmft.cluster.Pair;
import vmft.demo.linux.LinuxBoot;
import vmft.demo.scenario.Demo;
import vmft.demo.scenario.Proof;
import vmft.event.Event;
import vmft.net.netty.AttachedHost;
import vmft.packet.Ipv4Address;
import vmft.packet.MacAddress;
import vmft.picture.PictureData.Check;
import vmft.replica.Milestone;
import vmft.setup.GuestFolder;

/** {@code vmft soak}: mixed load on a protected Linux for a long time. */
@Command(
    name = "soak",
    subcommands = {
      SoakDiskCommand.class,
      SoakPowerCommand.class,
      SoakNetworkCommand.class,
      SoakConnectionsCommand.class,
      SoakCompilersCommand.class,
      SoakHostsCommand.class,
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
          + " compared.",
      "",
      "Exit codes: 0 the replicas stayed identical, within their memory limit; 1 they did not; 2"
          + " wrong usage; 3 no such guest."
    },
    mixinStandardHelpOptions = true)
public final class SoakCommand extends Demo {
  /** A soak asks whether the replicas stay identical, not how fast a failure is noticed. */
  private static final String PATIENCE_MILLIS = "30000";

  private static final int WEEK_MINUTES = 7 * 24 * 60;

  /** A digest of all memory pauses the guest, so only every eighth one includes it. */
  private static final int FULL_DIGEST_EACH = 8;

  /** For booting and for rests between rounds, beyond the minutes of load. */
  private static final long GRACE_NANOS = TimeUnit.MINUTES.toNanos(10);

  /** What a replica may use beyond the guest's memory. */
  static final int MEMORY_MARGIN_MIB = 300;

  private static final Duration TIMEOUT = Duration.ofSeconds(30);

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
    printStart("six");
    try (Cluster cluster = new Cluster(folder())) {
      cluster.startServices(false);
      cluster.awaitServices(progress -> {});
      // The guest pings the gateway, so it must be there before the guest.
      try (AttachedHost gateway =
              AttachedHost.attach(
                  cluster.switchAddress().toSocketAddress(),
                  TlsOptions.usual(),
                  MacAddress.parse("02:00:00:00:00:02"),
                  Ipv4Address.parse("10.0.2.2"),
                  TIMEOUT);
          Pair pair = startPair(cluster, pairSettings(), screen())) {
        printProtected(
            "%d min of load begin; the guest pings %s"
                .formatted(minutes, gateway.stack().address()));
        return watch(pair);
      }
    }
  }

  private Pair.Settings pairSettings() {
    String append =
        GuestFolder.read(guestFolder).append()
            + " vmft.run=\"/usr/share/vmft/mixed %d\"".formatted(minutes);
    List<String> options =
        List.of(
            "--append",
            append,
            "--silence-limit",
            PATIENCE_MILLIS,
            "--full-digest-each",
            Integer.toString(FULL_DIGEST_EACH));
    return new Pair.Settings(guestFolder.toString(), null, trace, options);
  }

  private Result watch(Pair pair) throws IOException, InterruptedException {
    SoakMonitor monitor = new SoakMonitor(pair);
    long start = System.nanoTime();
    long deadline = start + TimeUnit.MINUTES.toNanos(minutes) + GRACE_NANOS;
    long nextLine = start + TimeUnit.MINUTES.toNanos(1);
    while (pair.primary().isAlive() && pair.backup().isAlive() && System.nanoTime() < deadline) {
      monitor.sample();
      if (System.nanoTime() >= nextLine) {
        screen().line(monitor.line());
        nextLine += TimeUnit.MINUTES.toNanos(1);
      }
      TimeUnit.MILLISECONDS.sleep(500);
    }
    OptionalInt primaryExit = pair.primary().awaitExit(TIMEOUT);
    OptionalInt backupExit = pair.backup().awaitExit(TIMEOUT);
    monitor.sample();
    return results(pair, monitor, primaryExit, backupExit);
  }

  private Result results(
      Pair pair, SoakMonitor monitor, OptionalInt primaryExit, OptionalInt backupExit) {
    int guestMib = GuestFolder.read(guestFolder).memoryMiB();
    Proof proof = new Proof();
    proof.add(checkWorkload(monitor.console));
    proof.add(checkDigests(monitor.digests(), backupExit));
    proof.add(checkProtection(primaryExit, pair.primary().events(), pair.backup().events()));
    proof.add(checkMemory("primary", monitor.primaryMemory.peakMib, guestMib));
    proof.add(checkMemory("backup", monitor.backupMemory.peakMib, guestMib));
    screen()
        .heading(
            "%.0f s, %,d instructions, %,d bytes of log, lag at most %.0f ms"
                .formatted(
                    monitor.seconds(),
                    monitor.instructions(),
                    monitor.logBytes(),
                    monitor.maxLagMillis()));
    conclude(proof.checks(), "the replicas stayed identical, within their memory limit.");
    return new Results(
        proof.passed(),
        monitor.seconds(),
        monitor.console.rounds,
        monitor.instructions(),
        monitor.logBytes(),
        monitor.logBytes() / monitor.seconds(),
        monitor.digests(),
        monitor.maxLagMillis(),
        monitor.primaryMemory.peakMib,
        monitor.backupMemory.peakMib,
        proof.checks());
  }

  static Check checkWorkload(SoakMonitor.Console console) {
    return new Check(
        console.rounds > 0 && console.inOrder && console.succeeded,
        "the workload ran to its end and found no error",
        "%d rounds%s%s"
            .formatted(
                console.rounds,
                console.inOrder ? "" : ", some missing",
                console.succeeded ? "" : "; it did not succeed"));
  }

  static Check checkDigests(long compared, OptionalInt backupExit) {
    return new Check(
        compared > 0 && backupExit.equals(OptionalInt.of(0)),
        "the backup's state was identical at every digest, finally including all memory",
        "%d digests, %s".formatted(compared, describe(backupExit)));
  }

  static Check checkProtection(
      OptionalInt primaryExit, List<Event> ofPrimary, List<Event> ofBackup) {
    List<String> alarms =
        Stream.of(Milestone.Kind.SUSPECTED, Milestone.Kind.HALTED, Milestone.Kind.LIVE)
            .map(Milestone.Kind::eventName)
            .toList();
    return Stream.concat(ofPrimary.stream(), ofBackup.stream())
        .filter(event -> alarms.contains(event.name()))
        .findFirst()
        .map(alarm -> new Check(false, "the machine was protected to its end", alarm.toString()))
        .orElseGet(
            () ->
                new Check(
                    primaryExit.equals(OptionalInt.of(0)),
                    "the machine was protected to its end",
                    "no false alarm, " + describe(primaryExit)));
  }

  static Check checkMemory(String replica, long peakMib, int guestMib) {
    return new Check(
        peakMib > 0 && peakMib <= guestMib + MEMORY_MARGIN_MIB,
        "the %s used at most %d MiB beyond the guest's %d"
            .formatted(replica, MEMORY_MARGIN_MIB, guestMib),
        "%d MiB".formatted(peakMib));
  }

  private static String describe(OptionalInt exit) {
    return exit.isPresent() ? "exit code " + exit.getAsInt() : "still running";
  }
}
