package vmft.service.image;

import java.io.File;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import vmft.service.Processor;

/**
 * Runs skopeo, which knows the registries and finds the logins of Docker and Podman.
 *
 * @param processor chooses among the images of an index
 * @param work an empty folder, for its temporary files and for the copy
 */
record Skopeo(Reference image, Processor processor, Path work) {
  private static final Duration SILENCE = Duration.ofMinutes(2);
  private static final int MAX_JSON_BYTES = 4 << 20;
  private static final long POLL_MILLIS = 200;

  /** The manifest or index, byte for byte. */
  byte[] manifest() throws IOException, InterruptedException {
    return inspect("--raw");
  }

  /** The configuration, in the image's own format. */
  byte[] configuration() throws IOException, InterruptedException {
    return inspect("--raw", "--config");
  }

  private byte[] inspect(String... what) throws IOException, InterruptedException {
    Path answer = work.resolve("answer");
    List<String> arguments = new ArrayList<>(List.of("inspect"));
    if (image.isOnLoopback()) {
      arguments.add("--tls-verify=false");
    }
    arguments.addAll(List.of(what));
    arguments.add(image.toString());
    run(arguments, Redirect.to(answer.toFile()));
    if (Files.size(answer) > MAX_JSON_BYTES) {
      throw new IOException(
          "its description is larger than %d MiB".formatted(MAX_JSON_BYTES >> 20));
    }
    return Files.readAllBytes(answer);
  }

  /**
   * Copies what a shared folder of blobs lacks. On a terminal, skopeo shows a bar for each layer.
   *
   * @return the index of an OCI folder with only this image
   */
  Path copyTo(Path blobs) throws IOException, InterruptedException {
    Path copy = work.resolve("copy");
    File stderr = new File("/dev/stderr");
    boolean isTerminal =
        stderr.getCanonicalPath().matches("/dev/(pts/|tty).*") && stderr.canWrite();
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "copy",
                "--remove-signatures",
                "--dest-oci-accept-uncompressed-layers",
                "--dest-shared-blob-dir=" + blobs,
                image.toString(),
                "oci:" + copy + ":image"));
    if (image.isOnLoopback()) {
      arguments.add(1, "--src-tls-verify=false");
    }
    run(arguments, isTerminal ? Redirect.appendTo(stderr) : Redirect.DISCARD);
    return copy.resolve("index.json");
  }

  private void run(List<String> arguments, Redirect output)
      throws IOException, InterruptedException {
    List<String> line =
        new ArrayList<>(
            List.of(
                "skopeo",
                "--override-os=linux",
                "--override-arch=" + processor,
                "--tmpdir=" + work));
    line.addAll(arguments);
    Path errors = work.resolve("errors");
    ProcessBuilder program =
        new ProcessBuilder(line).redirectOutput(output).redirectError(errors.toFile());
    ToolSettings.findLogins(program.environment(), work);
    Optional<String> helper =
        image.isInRegistry()
            ? DockerLogins.passOn(program.environment(), Optional.of(image.registry()), work)
            : Optional.empty();
    Process skopeo = Tools.start(program, "skopeo");
    try {
      skopeo.getOutputStream().close();
      await(skopeo);
    } finally {
      skopeo.destroyForcibly();
    }
    if (skopeo.exitValue() != 0) {
      throw explain(Tools.lastLine(errors), helper);
    }
  }

  /** A registry may send without end, or nothing. */
  private void await(Process skopeo) throws IOException, InterruptedException {
    long before = 0;
    long changedAt = System.nanoTime();
    while (!skopeo.waitFor(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
      long bytes = bytesIn(work.toFile());
      if (bytes > ContainerDisk.MAX_BYTES
          || work.toFile().getUsableSpace() < ContainerDisk.RESERVE_BYTES) {
        throw new IOException(
            bytes > ContainerDisk.MAX_BYTES
                ? ContainerDisk.TOO_LARGE
                : ContainerDisk.noRoom(work.getParent()));
      }
      changedAt = bytes == before ? changedAt : System.nanoTime();
      before = bytes;
      if (image.isInRegistry() && System.nanoTime() - changedAt > SILENCE.toNanos()) {
        throw new RegistryTrouble(
            "it has been silent for %d minutes".formatted(SILENCE.toMinutes()), true);
      }
    }
  }

  /** Files come and go meanwhile. */
  private static long bytesIn(File file) {
    File[] inside = file.listFiles();
    return inside == null ? file.length() : Stream.of(inside).mapToLong(Skopeo::bytesIn).sum();
  }

  /**
   * @param helper of Docker, if it had no login
   */
  private IOException explain(String line, Optional<String> helper) {
    String text =
        line.replaceFirst(".*level=fatal msg=\"(.*)\"$", "$1")
            .replace("\\\"", "'")
            .replace("\\n", " ");
    if (text.matches("(?i).*(unauthorized|denied|authentication required|invalid username).*")
        && !text.contains("permission denied")) {
      return new IOException(
          "the registry has no such image, or wants a login; check the name, or type 'docker login' or 'podman login'"
              + (System.getenv("VMFT_AS_ROOT") != null
                  ? ". Under sudo, Docker's credential helper is out of reach; then type 'skopeo login'"
                  : helper
                      .map(it ->
                          ". %s has no login for it, or does not run; then type 'skopeo login'"
                              .formatted(it))
                      .orElse("")));
    }
    if (text.matches(
        "(?i).*(manifest unknown|name unknown|no descriptor found|tag .* not found).*")) {
      return new IOException("there is no such image; check its name and tag");
    }
    Optional<RegistryTrouble> trouble = RegistryTrouble.in(text);
    if (image.isInRegistry() && trouble.isPresent()) {
      return trouble.get();
    }
    if (text.matches("(?i).*(more than one image|Unexpected tar manifest).*")) {
      return new IOException("it has several images; append :TAG to choose one");
    }
    return new IOException("skopeo says: " + text);
  }
}
