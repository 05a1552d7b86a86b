package vmft.demo.scenario;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ThreadLocalRandom;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import tools.jackson.databind.node.ObjectNode;
import vmft.cli.ExitStatus;
import vmft.cli.RunFolder;
import vmft.cli.Subcommand;
import vmft.cluster.ClusterException;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.json.Json;
import vmft.picture.Picture;
import vmft.picture.PictureData;
import vmft.picture.PictureData.Machine;

/** What all demos and soak tests have in common: options, the run folder, output, exit code. */
@Command(
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:proved",
      "1:not proved, or stopped by an error",
      "2:wrong usage",
      "3:the guest or its images are missing"
    })
public abstract class Demo extends Subcommand {
  /** An outcome; {@code --json} prints it. */
  public interface Result {
    /** Whether everything that had to hold did. */
    boolean verdict();

    /** Further fields of its JSON. */
    default Map<String, Object> moreFields() {
      return Map.of();
    }

    /** What the run looked like; empty if that is not recorded. */
    default List<Machine> picture() {
      return List.of();
    }
  }

  @Option(
      names = "--seed",
      paramLabel = "N",
      description = "Random seed for the requests and the time of the failure (default: random).")
  private Long seedOption;

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description =
          "Folder for logs, traces and packet captures; must be new or empty (default:"
              + " runs/COMMAND-TIME).")
  private Path directory;

  @Option(
      names = "--json",
      description = "Print the results as JSON, and everything else to stderr.")
  private boolean json;

  // These are set before run is called.
  protected Screen screen;
  protected long seed;

  /** Everything that the run leaves behind. */
  protected Path folder;

  /** The random source for the choices of the thread that runs the demo. */
  protected Random random;

  /** Runs the demo; processes that it starts must have ended when this returns. */
  protected abstract Result run() throws IOException, InterruptedException;

  /** Checks options before anything starts. */
  protected void checkOptions() {}

  @Override
  public Integer call() throws InterruptedException {
    if (spec.parent() != null
        && spec.parent().commandLine().getParseResult().hasMatchedOption("--arch")) {
      throw VmftException.badInput("--arch belongs after the word %s", spec.name());
    }
    checkOptions();
    seed = seedOption == null ? ThreadLocalRandom.current().nextInt(1_000_000) : seedOption;
    random = new Random(seed);
    screen = json ? Screen.stderr() : Screen.stdout();
    folder = RunFolder.create(spec, directory);
    screen.line("Seed %d. Logs, traces and packet captures go to %s".formatted(seed, folder));
    try {
      Result result = run();
      if (json) {
        ObjectNode figures = Json.MAPPER.valueToTree(result);
        figures.setAll(Json.MAPPER.<ObjectNode>valueToTree(result.moreFields()));
        figures.put("seed", seed).put("folder", folder.toString());
        System.out.println(Json.pretty(figures));
      }
      savePicture(result.picture());
      return (result.verdict() ? ExitStatus.OK : ExitStatus.FAILED).code();
    } catch (IOException | ClusterException e) {
      screen.line(""); // The error must not continue a status line.
      throw new VmftException(Failure.FAILED, "Demo stopped: " + e.getMessage() + ".", e);
    }
  }

  private void savePicture(List<Machine> machines) throws IOException {
    if (!machines.isEmpty()) {
      List<String> arguments = spec.root().commandLine().getParseResult().originalArgs();
      String title =
          "vmft " + String.join(" ", arguments) + (seedOption == null ? " --seed " + seed : "");
      Path file = folder.resolve("picture.html");
      Files.writeString(
          file, Picture.of(new PictureData(System.currentTimeMillis(), title, machines)));
      screen.line("");
      screen.line("This run as a picture: " + file);
    }
  }

  /** Formats numbers in the same way in every locale. */
  public static String text(String format, Object... values) {
    return String.format(Locale.ROOT, format, values);
  }

  public static double secondsSince(long nanoTime) {
    return (System.nanoTime() - nanoTime) / 1e9;
  }
}
