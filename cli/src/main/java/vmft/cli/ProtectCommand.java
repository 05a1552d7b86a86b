package vmft.cli;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;
import vmft.channel.HostAndPort;
import vmft.cluster.Cluster;
import vmft.cluster.ClusterException;
import vmft.cluster.DiskServer;
import vmft.cluster.Pair;
import vmft.cluster.VmftProcess;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.fleet.VolumeSetting;
import vmft.net.Publication;
import vmft.replica.ReplicaStatus;

/** {@code vmft protect}: any guest on a primary and a backup, with its console in this terminal. */
@Command(
    name = "protect",
    description = {
      "Run a guest with a backup, both on this computer.",
      "Shows the guest's console. Kill either replica: the machine continues and gets a new backup."
    },
    footer = {
      "",
      "Ends when the guest powers off, or at Ctrl-]; with services, at Ctrl-C.",
      "",
      "Example: ./vmft protect linux-nginx --publish 8080:80"
    },
    mixinStandardHelpOptions = true)
final class ProtectCommand implements Callable<Integer> {
  private static final long POLL_MILLIS = 200;
  private static final long CONSOLE_END_SECONDS = 5;

  /** The longest that services run without a backup while they start. */
  private static final Duration HEAD_START = Duration.ofSeconds(15);

  private static final int CALM_POLLS = 3;
  private static final String DISK = "--disk";
  private static final String PUBLISH = "--publish";
  private static final String DIR = "--dir";
  private static final String TRACE = "--trace";
  private static final Set<String> OWN = Set.of(PUBLISH, DIR, TRACE, "--volume");

  /** They are passed on to both replicas. */
  @Mixin private MachineOptions machine;

  /** So are these. */
  @Mixin private ProtocolOptions protocol;

  @Option(
      names = PUBLISH,
      paramLabel = "[HOST:]PORT:GUESTPORT[/udp]",
      description = "Forward a port of this computer to the guest. Repeatable.")
  private List<String> publications = List.of();

  @Option(
      names = DIR,
      paramLabel = "DIR",
      description = "Folder for logs; must be new or empty (default: runs/protect-TIME).")
  private Path directory;

  @Option(
      names = TRACE,
      paramLabel = "FILE",
      description =
          "Record the log of the first replica to FILE, and those of later ones to FILE.2, FILE.3 and so on.")
  private Path trace;

  @Option(
      names = "--volume",
      paramLabel = "PATH:SIZE",
      converter = WishOptions.VolumeConverter.class,
      description =
          "Keep this folder of a guest with services, such as /data:2G, for later commands with its name.")
  private VolumeSetting volume;

  @Spec private CommandSpec spec;
  private boolean reportedProtected;

  /** Then the terminal only shows their output, and Ctrl-C lets them end. */
  private boolean hasServices;

  @Override
  public Integer call() throws InterruptedException {
    var unused = machine.files(); // refuses a missing guest before anything starts
    var unusedSettings = protocol.settings();
    List<String> options =
        new ArrayList<>(typed(spec, option -> !OWN.contains(option.longestName())));
    Optional<ServiceGuest> services = machine.services();
    if (volume != null && (services.isEmpty() || isGiven(DISK))) {
      throw VmftException.badInput(
          "--volume needs a guest with services, and cannot be combined with --disk");
    }
    if (services.isEmpty()) {
      return protect(options, machine.files().disk(), directory);
    }
    String name = machine.guestName();
    LocalMachine.checkVolume(name, services.get(), volume);
    hasServices = true;
    publications = publications.isEmpty() ? services.get().ports() : publications;
    publications.forEach(ProtectCommand::requirePublication);
    String all =
        Stream.of(machine.image().sha256(), options, publications, volume).toList().toString();
    try (LocalMachine local = LocalMachine.take(name, Optional.of(all), spec)) {
      if (!isGiven(DISK)) {
        options.removeIf(it -> it.startsWith("--append="));
        options.add(
            "--append="
                + machine.addBootArguments(local.prepareVolume(volume, services.get().volume())));
        print("Its volume is " + local.image());
      }
      return protect(
          options, local.image(), directory == null ? local.emptyLogFolder() : directory);
    } catch (IOException e) {
      throw LocalMachine.failure(name, e);
    }
  }

  private static void requirePublication(String text) {
    try {
      var unused = Publication.parse(text);
    } catch (IllegalArgumentException e) {
      throw new VmftException(Failure.BAD_INPUT, PUBLISH + ": " + e.getMessage(), e);
    }
  }

  /**
   * @param image of a disk that the guest changes, unless an option names another one; may be null
   * @param logs null for the usual folder
   */
  private int protect(List<String> options, Path image, Path logs) throws InterruptedException {
    Path folder = RunFolder.create(spec, logs);
    print("Starting the processes. Logs go to " + folder);
    if (trace != null) {
      print("Each replica records to a file of its own: %s, %1$s.2 and so on".formatted(trace));
    }
    try (Cluster cluster = new Cluster(folder)) {
      publications.forEach(cluster::publish);
      if (hasServices) {
        cluster.keepSignals();
      }
      // The arbiter's processes would take the cores from the services. Only 'primary' and 'up'
      // take the options of the protocol.
      boolean servesFirst =
          hasServices
              && typed(spec, option -> MachineOptions.belongsTo(ProtocolOptions.class, option))
                  .isEmpty();
      if (servesFirst) {
        cluster.startSwitch(false);
      } else if (isGiven("--certs")
          || isGiven("--insecure")) { // they would replace the hosts' own folders
        cluster.startServices(false);
      } else {
        cluster.startHosts(false, TlsOptions.usual());
      }
      Pair.Settings settings = pairSettings(cluster, options, image);
      Pair pair =
          servesFirst ? cluster.startUnprotected(settings) : cluster.startPair(folder, settings);
      cluster.awaitServices(ready -> {});
      pair.awaitFirst();
      // Attached before the guest starts, so that it misses no output.
      Process console = startConsole(pair);
      if (hasServices) {
        CleanStop.onSignals(new LocalRoute(machine.guestName(), spec), this::print);
      }
      if (servesFirst) {
        print(
            "NOT PROTECTED yet: the services get up to %d s to start, then the backup joins."
                .formatted(HEAD_START.toSeconds()));
        awaitStart(pair.primary());
      }
      if (!protect(cluster, pair, servesFirst)) {
        return console.waitFor();
      }
      reportProtected(pair);
      while (!console.waitFor(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
        reportProtection(pair);
        try {
          pair.replaceDead();
        } catch (ClusterException e) {
          print("Still NOT PROTECTED: " + e.getMessage() + ". Trying again.");
        }
      }
      reportProtection(pair);
      return console.exitValue();
    } catch (ClusterException e) {
      throw new VmftException(
          e.isBadInput() ? Failure.BAD_INPUT : Failure.FAILED, e.getMessage(), e);
    } catch (IOException e) {
      throw new VmftException(Failure.FAILED, e.getMessage(), e);
    }
  }

  /** Waits until the guest is idle, for at most {@link #HEAD_START}. */
  private static void awaitStart(VmftProcess replica) throws InterruptedException {
    long deadline = System.nanoTime() + HEAD_START.toNanos();
    for (int calm = 0; calm < CALM_POLLS && System.nanoTime() < deadline; ) {
      long before = replica.cpuNanos();
      if (replica.awaitExit(Duration.ofMillis(POLL_MILLIS)).isPresent()) {
        return;
      }
      calm =
          replica.cpuNanos() - before < TimeUnit.MILLISECONDS.toNanos(POLL_MILLIS) / 4
              ? calm + 1
              : 0;
    }
  }

  /**
   * @return false if the machine has been stopped meanwhile
   */
  private static boolean protect(Cluster cluster, Pair pair, boolean lacksArbiter)
      throws IOException, InterruptedException {
    try {
      if (lacksArbiter && pair.primary().isAlive()) {
        cluster.startArbiter();
        cluster.awaitArbiter();
      }
      if (!lacksArbiter || pair.primary().isAlive()) {
        pair.protect();
        return true;
      }
    } catch (ClusterException e) {
      if (!lacksArbiter || pair.primary().awaitExit(Duration.ofSeconds(1)).isEmpty()) {
        throw e;
      }
    }
    if (pair.primary().hasFailed()) {
      throw new ClusterException(
          "the machine has ended before it had a backup: " + pair.primary().exitReason());
    }
    return false;
  }

  /** Both replicas use the disk that a guest comes with through a server. */
  private Pair.Settings pairSettings(Cluster cluster, List<String> options, Path image)
      throws IOException, InterruptedException {
    if (image != null && !isGiven(DISK)) {
      DiskServer disk = cluster.startDiskServer("disk", image);
      disk.awaitReady();
      options.add(DISK + "=" + disk.uri());
    }
    return new Pair.Settings(machine.guest(), null, trace != null, options).tracingTo(trace);
  }

  private boolean isGiven(String option) {
    return spec.commandLine().getParseResult().hasMatchedOption(option);
  }

  /** Some options of a command, for another one. */
  static List<String> typed(CommandSpec command, Predicate<OptionSpec> wanted) {
    return command.commandLine().getParseResult().matchedOptions().stream()
        .distinct()
        .filter(wanted)
        .flatMap(
            option -> option.stringValues().stream().map(it -> option.longestName() + "=" + it))
        .toList();
  }

  private Process startConsole(Pair pair) throws IOException {
    String replicas =
        pair.consoles().stream().map(HostAndPort::toString).collect(Collectors.joining(","));
    List<String> arguments =
        List.of("console", replicas, "--stop-with=" + ProcessHandle.current().pid());
    ProcessBuilder builder =
        new ProcessBuilder(VmftProcess.commandLine(Cluster.SMALL_JVM, arguments)).inheritIO();
    if (hasServices) {
      builder.redirectInput(new File("/dev/null")).command().add(0, Cluster.OWN_SESSION);
    }
    Process console = builder.start();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> end(console), "console-end"));
    return console;
  }

  /** Waits, because the console has to give the terminal its settings back. */
  private static void end(Process console) {
    console.destroy();
    var unused =
        console.onExit().completeOnTimeout(console, CONSOLE_END_SECONDS, TimeUnit.SECONDS).join();
    console.destroyForcibly();
  }

  private void reportProtected(Pair pair) {
    reportedProtected = true;
    print(
        "PROTECTED: the machine runs in process %d, its backup is process %d. Try: kill -9 %d"
            .formatted(pair.live().pid(), pair.standby().pid(), pair.live().pid()));
  }

  private void reportProtection(Pair pair) {
    if (!reportedProtected && pair.isProtected()) {
      reportProtected(pair);
    }
    if (reportedProtected && hasFailedOver(pair)) {
      reportedProtected = false;
      print(
          isTurnedOff(pair)
              ? "NOT PROTECTED: protection is turned off. To turn it on: ./vmft reprotect "
                  + pair.live().status().get().machine()
              : "NOT PROTECTED: a replica is gone. The machine continues and gets a new backup.");
    }
  }

  /** Whether a replica is gone or frozen, so that the other one continues alone. */
  private static boolean hasFailedOver(Pair pair) {
    return pair.primary().hasFailed()
        || pair.backup().hasFailed()
        || pair.live().status().filter(it -> it.state().isUnprotected()).isPresent();
  }

  /** Whether the operator has said 'vmft unprotect'. */
  private static boolean isTurnedOff(Pair pair) {
    return pair.live().status().filter(ReplicaStatus::protectionOff).isPresent();
  }

  /** The console has the terminal in raw mode, where a new line needs a carriage return. */
  private void print(String line) {
    spec.commandLine().getErr().print("vmft: " + line + "\r\n");
    spec.commandLine().getErr().flush();
  }
}
