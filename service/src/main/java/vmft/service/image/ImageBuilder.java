package vmft.service.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import vmft.core.DurableFile;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.service.FileProblem;
import vmft.service.Names;
import vmft.service.Progress;
import vmft.service.Service;

/**
 * Builds an image for RISC-V with the buildah, podman or docker that the operator has. That tool
 * keeps the steps that have not changed, so equal inputs give the same image.
 *
 * @param folder keeps the archive of each image
 * @param work for temporary files, on the same file system
 * @param searchPath as in the variable {@code PATH}
 */
public record ImageBuilder(Path folder, Path work, String searchPath, Progress progress) {
  private static final List<String> TOOLS = List.of("buildah", "podman", "docker");

  /**
   * @return the archive, which is as hostile as any other
   * @throws VmftException with one line, after the output of a tool that has failed
   */
  public Service.Container build(Service.Build build) throws InterruptedException {
    Path tool = tool(build);
    progress.note(
        "Building %s with %s".formatted(Names.printable(build.context()), tool.getFileName()));
    try {
      return new Service.Container(
          "docker-archive:" + saved(tool, built(tool, build), build), folder, build.origin());
    } catch (IOException e) {
      throw new VmftException(
          Failure.FAILED, "%s: %s".formatted(build.origin(), FileProblem.of(e)), e);
    }
  }

  private Path tool(Service.Build build) {
    return TOOLS.stream()
        .flatMap(
            name ->
                Stream.of(searchPath.split(File.pathSeparator, -1)).map(it -> Path.of(it, name)))
        .filter(it -> it.isAbsolute() && Files.isExecutable(it))
        .findFirst()
        .orElseThrow(
            () ->
                new VmftException(
                    Failure.MISSING,
                    build.origin()
                        + ": a build needs buildah, podman or docker; install one: sudo apt-get install buildah qemu-user-static"));
  }

  /** Returns the ID of the image. */
  private String built(Path tool, Service.Build build) throws IOException, InterruptedException {
    Path own = Files.createTempDirectory(work, "build");
    List<String> arguments =
        new ArrayList<>(
            List.of("build", "--platform=linux/riscv64", "--iidfile=" + own.resolve("id")));
    // The format of OCI has no health check.
    arguments.addAll(
        tool.endsWith("docker") ? List.of("--load") : List.of("--layers", "--format=docker"));
    arguments.addAll(build.options());
    if (build.dockerfile().isPresent()) {
      arguments.add(
          "--file=" + Files.writeString(own.resolve("Dockerfile"), build.dockerfile().get()));
    }
    arguments.add(build.context());
    run(tool, arguments, build);
    String id = Files.readString(own.resolve("id")).strip().replaceFirst("^sha256:", "");
    if (!id.matches("[0-9a-f]{64}")) {
      throw new IOException(tool.getFileName() + " has not named the image that it has built");
    }
    return id;
  }

  private Path saved(Path tool, String id, Service.Build build)
      throws IOException, InterruptedException {
    Path archive = DurableFile.createFolders(folder).resolve(id);
    if (!archive.toFile().setLastModified(System.currentTimeMillis())) {
      Path unfinished = work.resolve(id);
      run(
          tool,
          tool.endsWith("buildah")
              ? List.of("push", "--quiet", id, "docker-archive:" + unfinished)
              : List.of("save", "--output=" + unfinished, id),
          build);
      DurableFile.adopt(unfinished);
      DurableFile.rename(unfinished, archive);
    }
    return archive;
  }

  /** Shows the tool's output, because a build can take long. */
  private void run(Path tool, List<String> arguments, Service.Build build)
      throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder(Stream.concat(Stream.of(tool.toString()), arguments.stream()).toList())
            .redirectErrorStream(true)
            .start();
    try {
      process.getOutputStream().close();
      boolean lacksEmulator = false;
      try (BufferedReader output = process.inputReader(UTF_8)) {
        for (String line = output.readLine(); line != null; line = output.readLine()) {
          progress.note("  " + Names.printable(line));
          lacksEmulator |= line.contains("xec format error");
        }
      }
      if (process.waitFor() != 0) {
        throw VmftException.badInput(
            "%s: '%s %s' has failed; %s",
            build.origin(),
            tool.getFileName(),
            arguments.get(0),
            lacksEmulator
                ? "RUN needs an emulator for riscv64 on this host: sudo apt-get install qemu-user-static"
                : "see its output above. The base image must exist for linux/riscv64");
      }
    } finally {
      process.destroy();
    }
  }
}
