package vmft.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import vmft.api.MachineException;
import vmft.core.VmftException;
import vmft.explore.Exploration;
import vmft.explore.Exploration.Found;
import vmft.explore.Goal;
import vmft.explore.Strategy;
import vmft.image.GuestFiles;
import vmft.library.Failures;
import vmft.library.Origin;
import vmft.log.MachineIdentity;
import vmft.machine.Machine;
import vmft.machine.MachineConfig;
import vmft.packet.EthernetFrame;
import vmft.packet.MacAddress;
import vmft.packet.PcapFile;
import vmft.replay.InputQueue;

/** Looks for a run of a guest that goes wrong. */
@Command(
    name = "explore",
    description = {
      "Run a guest with varied interrupt timing, until a run fails.",
      "",
      "Each run lets timer interrupts come, and harts take turns, between other instructions. It"
          + " goes wrong if the guest prints the text of --until, crashes, powers off with an"
          + " error, or hangs. That run becomes a trace, and the exit code is 1."
    })
final class ExploreCommand extends Subcommand {
  private static final long DEFAULT_RUNS = 1000;
  private static final long MAX_CAPTURE_BYTES = 64 << 20;

  /** The time allowed for a boot, on the guest's clock. */
  private static final int BOOT_SECONDS = 600;

  @Mixin private MachineOptions options;
  @Mixin FurtherDisksOption furtherDisks;

  @Option(
      names = "--until",
      paramLabel = "TEXT",
      defaultValue = "",
      description = "What the guest prints when something is wrong, such as panic.")
  private String until;

  @Option(
      names = "--after",
      paramLabel = "TEXT",
      defaultValue = "",
      description =
          "Boot once until the guest prints this, such as a prompt, and start every run there.")
  private String after;

  @Option(
      names = "--type",
      paramLabel = "LINE",
      description = "Type this line when a run starts. Can be repeated.")
  private List<String> typedLines = List.of();

  @Option(
      names = "--frames",
      paramLabel = "FILE",
      description =
          "Send the guest the frames of this pcap file, except its own. Without --done, a good run"
              + " ends when the guest waits after the last one.")
  private Path frames;

  @Option(
      names = "--strategy",
      paramLabel = "NAME",
      description =
          "How harts take turns: chaos, at random; or pct, by priorities (default chaos).")
  private Strategy strategy = Strategy.CHAOS;

  @Option(
      names = "--done",
      paramLabel = "TEXT",
      defaultValue = "",
      description = "What the guest prints at the end of a good run (default: it powers off).")
  private String done;

  @Option(
      names = "--seconds",
      paramLabel = "S",
      defaultValue = "60",
      description =
          "A run that takes longer on the guest's clock hangs (default ${DEFAULT-VALUE}).")
  private double seconds;

  @Option(
      names = "--seeds",
      paramLabel = "FIRST..LAST",
      description = "Which runs; equal seeds make equal runs (default: 1000 new ones).")
  private Seeds seeds;

  @Option(
      names = "--jobs",
      paramLabel = "N",
      description = "Runs at the same time (default: one for each core).")
  private int jobs = Runtime.getRuntime().availableProcessors();

  @Option(
      names = "--trace",
      paramLabel = "FILE",
      description = "Where to record the run that goes wrong (default: GUEST-SEED.trace).")
  private Path trace;

  @Override
  public Integer call() throws InterruptedException {
    if (!(seconds > 0)) {
      throw VmftException.badInput("--seconds: expected more than 0, found %s", seconds);
    }
    Ranges.require("--jobs", jobs, 1, 1024);
    Seeds range = seeds == null ? Seeds.random(DEFAULT_RUNS) : seeds;
    Seeds.Progress progress = new Seeds.Progress(range);
    try (Machine machine = options.machine()) {
      if (machine.hasRemoteDisk()) {
        throw VmftException.badInput(
            "each run needs the same disk: one image file, without ,mode=rw");
      }
      MachineIdentity identity = options.identity("explored", machine);
      List<byte[]> sent = framesFor(MachineConfig.parse(identity.configuration()).mac());
      machine.powerOn(identity.powerOnEpochNanos());
      Origin origin = new Origin(identity, GuestFiles.parse(options.hint()));
      if (!after.isEmpty()
          && !Exploration.boot(machine, origin, after, Duration.ofSeconds(BOOT_SECONDS))) {
        throw VmftException.badInput(
            "--after: expected the guest to print '%s' within %d s, found other output",
            after, BOOT_SECONDS);
      }
      String lines = String.join("", typedLines.stream().map(line -> line + "\n").toList());
      if (lines.getBytes(UTF_8).length > InputQueue.MAX_CONSOLE_BYTES) {
        throw VmftException.badInput("--type: expected at most 64 KiB in all lines; type less");
      }
      Exploration exploration =
          new Exploration(
              options::machine,
              machine,
              origin,
              new Goal(until, done, lines, sent, seconds),
              strategy,
              progress::seedDone);
      Optional<Found> found = exploration.search(range.first(), range.last(), jobs);
      progress.clear();
      if (found.isEmpty()) {
        printf("No run went wrong: %s%n", progress);
        return ExitStatus.OK.code();
      }
      Path file = trace == null ? defaultFile(found.get()) : trace;
      String searched = progress.toString();
      Found shortest = exploration.shorten(found.get(), machine);
      report(shortest, searched);
      exploration.record(shortest, machine, file);
      explain(shortest, file);
      return ExitStatus.FAILED.code();
    } catch (MachineException e) {
      throw Failures.forCommands(e);
    }
  }

  private List<byte[]> framesFor(MacAddress guest) {
    if (frames == null) {
      return List.of();
    }
    try {
      if (Files.size(frames) > MAX_CAPTURE_BYTES) {
        throw new IllegalArgumentException("expected at most 64 MiB; capture fewer frames");
      }
      List<byte[]> others =
          PcapFile.read(Files.readAllBytes(frames)).stream()
              .map(PcapFile.CapturedFrame::frame)
              .filter(frame ->
                  EthernetFrame.isFrame(frame) && !EthernetFrame.sourceOf(frame).equals(guest))
              .toList();
      if (others.isEmpty()) {
        throw new IllegalArgumentException("expected frames of other hosts, found none");
      }
      return others;
    } catch (IOException e) {
      throw VmftException.badInput("--frames: cannot read %s; expected a pcap file", frames);
    } catch (IllegalArgumentException e) {
      throw VmftException.badInput("--frames %s: %s", frames, e.getMessage());
    }
  }

  private Path defaultFile(Found found) {
    return Path.of(options.guestName() + "-" + found.seed() + ".trace");
  }

  private void report(Found found, String progress) {
    found.lastLines().forEach(line -> println("  " + line));
    out()
        .printf(
            Locale.ROOT,
            "Seed %d %s after %.3f s on the guest's clock (%s)%n",
            found.seed(),
            found.end(),
            found.seconds(),
            progress);
  }

  private void explain(Found shortest, Path file) {
    println(
        shortest.disturbances() == 0
            ? "It fails without any change to its timing. Here the clock counts instructions, so a live run may still pass."
            : "The last interrupt, turn or frame that it takes comes at count "
                + shortest.disturbedAt()
                + ".");
    printf("To look at this run: vmft replay %s --gdb 1234%n", file);
  }
}
