package vmft.demo.hosts;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;
import vmft.cluster.Programs;
import vmft.core.Failure;
import vmft.core.UserFolders;
import vmft.core.VmftException;
import vmft.demo.scenario.Preset;
import vmft.json.Json;

/** A demo that runs {@code examples/shop} on the hosts of a lab. */
abstract class ShopDemo extends Preset {
  static final String NAME = "shop";
  private static final List<String> TAGS = List.of("postgres", "python");
  private static final List<String> UP = List.of("up", NAME, "--file", "compose.yaml", "--detach");

  @Option(
      names = "--images",
      paramLabel = "FOLDER",
      description =
          "Take the images from this OCI folder; build them if they are missing (default:"
              + " examples/shop/images).")
  private Path images;

  private final Path example = HOME.resolve("examples", NAME).toAbsolutePath().normalize();

  @Override
  protected void checkOptions() {
    if (!Files.isDirectory(example)) {
      throw new VmftException(
          Failure.MISSING, example + " is missing; run this demo from a clone of vmft");
    }
    images = images == null ? example.resolve("images") : images.toAbsolutePath();
  }

  @Override
  protected final void buildGuests() throws IOException, InterruptedException {
    if (!hasImages()) {
      err().println("Building the images postgres and python in " + images + " (a few minutes)");
      Programs.output(
          new ProcessBuilder(example.resolve("build-images").toString(), images.toString()));
    }
  }

  private boolean hasImages() throws IOException {
    Path index = images.resolve("index.json");
    return Files.exists(index)
        && Json.parse(Files.readAllBytes(index), JsonNode.class)
            .findValuesAsString("org.opencontainers.image.ref.name")
            .containsAll(TAGS);
  }

  /** Starts the hosts, types the one command, and returns its duration in seconds. */
  double startShop() throws IOException, InterruptedException {
    hosts.startAll();
    screen.heading("On host a: vmft " + String.join(" ", UP));
    long start = System.nanoTime();
    Programs.output(up()).lines().forEach(line -> screen.progress("%s", line));
    return secondsSince(start);
  }

  ProcessBuilder up() {
    ProcessBuilder up = hosts.command("a", UP).directory(example.toFile());
    up.environment().put("IMAGES", images.toString());
    // The host's own cache is empty, and the lab cannot download Debian's packages.
    Path cache = UserFolders.cache(System.getenv()).toAbsolutePath().getParent();
    up.environment().put("XDG_CACHE_HOME", cache.toString());
    return up;
  }
}
