package vmft.demo.hosts;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;
import vmft.cluster.HostGroup;
import vmft.cluster.Lab;
import vmft.cluster.Programs;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.UserFolders;
import vmft.core.VmftException;
import vmft.demo.scenario.Demo;
import vmft.json.Json;

/** A demo that runs {@code examples/shop} on the hosts of a lab. */
abstract class ShopDemo extends Demo {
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

  private final Path example =
      Path.of(System.getenv().getOrDefault("VMFT_HOME", "."), "examples", NAME)
          .toAbsolutePath()
          .normalize();

  @Override
  protected void checkOptions() {
    Lab.require(Program.named("--fast ./vmft demo " + spec.name()));
    if (!Files.isDirectory(example)) {
      throw new VmftException(
          Failure.MISSING, example + " is missing; run this demo from a clone of vmft");
    }
    images = images == null ? example.resolve("images") : images.toAbsolutePath();
  }

  void provideImages() throws IOException, InterruptedException {
    if (!hasImages()) {
      buildImages();
    }
  }

  private boolean hasImages() throws IOException {
    Path index = images.resolve("index.json");
    return Files.exists(index)
        && Json.parse(Files.readAllBytes(index), JsonNode.class)
            .findValuesAsString("org.opencontainers.image.ref.name")
            .containsAll(TAGS);
  }

  private void buildImages() throws InterruptedException {
    screen.line("Building the images postgres and python in " + images + " (a few minutes)");
    List<String> command = List.of(example.resolve("build-images").toString(), images.toString());
    try {
      Programs.output(new ProcessBuilder(command));
    } catch (IOException e) {
      throw new VmftException(
          Failure.MISSING,
          "Cannot build the images (%s). The lab has no internet; run this outside it: %s"
              .formatted(e.getMessage(), String.join(" ", command)),
          e);
    }
  }

  /** Types the one command, and returns its duration in seconds. */
  double start(HostGroup hosts) throws IOException, InterruptedException {
    screen.heading("On host a: vmft " + String.join(" ", UP));
    long start = System.nanoTime();
    Programs.output(up(hosts)).lines().forEach(line -> screen.progress("%s", line));
    return secondsSince(start);
  }

  ProcessBuilder up(HostGroup hosts) {
    ProcessBuilder up = hosts.command("a", UP).directory(example.toFile());
    up.environment().put("IMAGES", images.toString());
    // The host's own cache is empty, and the lab cannot download Debian's packages.
    Path cache = UserFolders.cache(System.getenv()).toAbsolutePath().getParent();
    up.environment().put("XDG_CACHE_HOME", cache.toString());
    return up;
  }
}
