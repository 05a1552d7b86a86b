package vmft.service.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import vmft.core.DurableFile;
import vmft.core.Failure;
import vmft.core.FileProblem;
import vmft.core.Subprocess;
import vmft.core.VmftException;
import vmft.service.Names;
import vmft.service.Processor;
import vmft.service.Progress;
import vmft.service.Service;

/**
 * Builds an image with the buildah, podman or docker that the operator has. That tool keeps the
 * steps that have not changed, so equal inputs give the same image.
 *
 * @param folder keeps the archive of each image
 * @param work for temporary files, on the same file system
 * @param environment of the tool, which its {@code PATH} finds
 */
public record ImageBuilder(
    Path folder, Path work, Map<String, String> environment, Progress progress) {
  private static final List<String> TOOLS = List.of("buildah", "podman", "docker");

  /** Lines about a base image. A RUN may print any error of the network, too. */
  private static final Pattern PULL =
      Pattern.compile(
          "creating build container|initializing source|resolve source metadata|^toomanyrequests|^received unexpected HTTP|^(Get|Head) \"http");

  /** The tools have one exit code for all failures, so their words must tell. */
  private enum Symptom {
    /**
     * The base image is missing for this processor. That includes one that only this host has, for
     * its own processor.
     */
    NO_BASE(
        "no image found in (manifest list|image index)|no match for platform|no matching manifest"
            + "|creating build container.*(image not known|docker://localhost/|resource is denied)"),
    SHORT_NAME("short-name resolution enforced|did not resolve to an alias"),
    NO_IDS("insufficient UIDs or GIDs|newuidmap|no subuid ranges"),
    /**
     * The base image is for another processor. The tools only warn, but the result has the name of
     * the wrong processor.
     */
    OTHER_BASE("does not match the expected platform|was pulled with platform"),
    NO_EMULATOR("xec format error"),
    /** Debian prefers crun, which refuses a host with both versions of cgroups. */
    HYBRID_CGROUPS("cgroups in hybrid mode");

    private final Pattern words;

    Symptom(String words) {
      this.words = Pattern.compile(words);
    }
  }

  private record Outcome(boolean failed, Set<Symptom> symptoms, Optional<RegistryTrouble> trouble) {
    boolean failedWith(Symptom symptom) {
      return failed && symptoms.contains(symptom);
    }

    boolean lacksBase() {
      return failedWith(Symptom.NO_BASE) || symptoms.contains(Symptom.OTHER_BASE);
    }

    String advice(Processor processor) {
      if (failedWith(Symptom.HYBRID_CGROUPS)) {
        return "RUN needs runc on this host: sudo apt-get install runc";
      }
      if (failedWith(Symptom.NO_EMULATOR)) {
        return "RUN needs an emulator for %s on this host: sudo apt-get install qemu-user-static%s"
            .formatted(processor, processor == Processor.AMD64 ? "" : "; or use --arch amd64");
      }
      if (failedWith(Symptom.SHORT_NAME)) {
        return "this host's registries.conf leaves open which registry has the base image; write the registry before its name in FROM";
      }
      if (failedWith(Symptom.NO_IDS)) {
        return "without root it needs the package uidmap, and a range for this user in /etc/subuid and /etc/subgid";
      }
      return "see its output above"
          + (processor == Processor.AMD64
              ? ""
              : ". If it builds only for amd64, give the service 'platform: linux/amd64'");
    }
  }

  /**
   * Builds for the architecture that the store prefers.
   *
   * @param triesOther whether to take the other one if the base image has none that a machine can
   *     run
   * @throws VmftException with one line, after the output of a tool that has failed
   */
  public Image build(Service.Build build, ImageStore store, boolean triesOther)
      throws InterruptedException {
    Image image = store.fetch(archive(build, store.preferred(), triesOther));
    try {
      if (store.missingFor(image).isEmpty() || store.preferred() == Processor.AMD64) {
        return image;
      }
      progress.note("Building for amd64 instead");
      return store.fetch(archive(build, Processor.AMD64, false));
    } catch (IOException e) {
      throw failure(build, e);
    }
  }

  /** The archive is as hostile as any other. */
  Service.Container archive(Service.Build build, Processor processor, boolean triesOther)
      throws InterruptedException {
    Path tool = tool(build);
    progress.note(
        "Building %s with %s".formatted(Names.printable(build.context()), tool.getFileName()));
    try {
      return new Service.Container(
          "docker-archive:" + saved(tool, built(tool, build, processor, triesOther, false)),
          folder,
          build.origin());
    } catch (IOException e) {
      throw failure(build, e);
    }
  }

  private static VmftException failure(Service.Build build, IOException e) {
    return new VmftException(
        e instanceof RegistryTrouble ? Failure.UNREACHABLE : Failure.FAILED,
        "%s: %s".formatted(build.origin(), FileProblem.of(e)),
        e);
  }

  private Stream<Path> installed(String program) {
    return Stream.of(environment.getOrDefault("PATH", "").split(File.pathSeparator, -1))
        .map(it -> Path.of(it, program))
        .filter(it -> it.isAbsolute() && Files.isExecutable(it));
  }

  private Path tool(Service.Build build) {
    return TOOLS.stream()
        .flatMap(this::installed)
        .findFirst()
        .orElseThrow(() ->
            new VmftException(
                Failure.MISSING,
                build.origin()
                    + ": a build needs buildah, podman or docker; install one: sudo apt-get install buildah"));
  }

  /** Returns the ID of the image. */
  private String built(
      Path tool, Service.Build build, Processor processor, boolean triesOther, boolean withRunc)
      throws IOException, InterruptedException {
    Path own = Files.createTempDirectory(work, "build");
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "build", "--platform=" + processor.platform(), "--iidfile=" + own.resolve("id")));
    if (withRunc) {
      arguments.add("--runtime=runc");
    }
    if (!tool.endsWith("docker")) {
      arguments.addAll(List.of("--layers", "--format=docker")); // OCI's has no health check
    } else if (hasBuildx(tool)) {
      arguments.add("--load");
    }
    arguments.addAll(build.options());
    if (build.dockerfile().isPresent()) {
      arguments.add(
          "--file=" + Files.writeString(own.resolve("Dockerfile"), build.dockerfile().get()));
    }
    arguments.add(build.context());
    Outcome outcome = runDespiteTrouble(tool, arguments);
    if (triesOther && outcome.lacksBase()) {
      progress.note(
          "Found no base image for %s; building for %s".formatted(processor, processor.other()));
      return built(tool, build, processor.other(), false, withRunc);
    }
    if (outcome.failedWith(Symptom.HYBRID_CGROUPS)
        && !withRunc
        && installed("runc").findAny().isPresent()) {
      progress.note("crun does not support the cgroups of this host; building with runc");
      return built(tool, build, processor, triesOther, true);
    }
    if (outcome.failed) {
      throw VmftException.badInput(
          "%s: '%s build' has failed; %s",
          build.origin(), tool.getFileName(), outcome.advice(processor));
    }
    String id = Files.readString(own.resolve("id")).strip().replaceFirst("^sha256:", "");
    if (!id.matches("[0-9a-f]{64}")) {
      throw new IOException(tool.getFileName() + " has not named the image that it has built");
    }
    return id;
  }

  private boolean hasBuildx(Path docker) throws IOException, InterruptedException {
    return new Subprocess(program(docker, List.of("build", "--help")))
        .run()
        .text()
        .contains("--load");
  }

  /** Docker prefers the base images that it has; the others are told to when all attempts fail. */
  private Outcome runDespiteTrouble(Path tool, List<String> arguments)
      throws IOException, InterruptedException {
    try {
      return RegistryTrouble.retry(() -> {
        Outcome outcome = run(tool, arguments);
        if (outcome.failed && outcome.trouble.isPresent() && !outcome.failedWith(Symptom.NO_BASE)) {
          throw outcome.trouble.get();
        }
        return outcome;
      });
    } catch (RegistryTrouble e) {
      if (tool.endsWith("docker")) {
        throw e;
      }
      List<String> offline = new ArrayList<>(arguments);
      offline.remove("--pull");
      offline.add(1, "--pull-never");
      Outcome outcome = run(tool, offline);
      if (outcome.lacksBase()) {
        throw e;
      }
      progress.note(
          "WARNING: %s. Using the base image that was fetched before".formatted(e.getMessage()));
      return outcome;
    }
  }

  private ProcessBuilder program(Path tool, List<String> arguments)
      throws IOException, InterruptedException {
    ProcessBuilder program =
        new ProcessBuilder(ToolSettings.commandLine(environment, tool, arguments));
    program.environment().putAll(environment);
    ToolSettings.resolveShortNames(program.environment(), work);
    if (!tool.endsWith("docker") && arguments.get(0).equals("build")) {
      var _ = DockerLogins.passOn(program.environment(), Optional.empty(), work);
    }
    return program.redirectErrorStream(true);
  }

  private Path saved(Path tool, String id) throws IOException, InterruptedException {
    Path archive = DurableFile.createFolders(folder).resolve(id);
    if (!archive.toFile().setLastModified(System.currentTimeMillis())) {
      Path unfinished = work.resolve(id);
      List<String> arguments =
          tool.endsWith("buildah")
              ? List.of("push", "--quiet", id, "docker-archive:" + unfinished)
              : List.of("save", "--output=" + unfinished, id);
      if (run(tool, arguments).failed) {
        throw new IOException(tool.getFileName() + " cannot save the image; see its output above");
      }
      DurableFile.adopt(unfinished);
      DurableFile.rename(unfinished, archive);
    }
    return archive;
  }

  /**
   * Shows the tool's output, because a build can take long. A missing base image for riscv64 is no
   * error, because amd64 comes next.
   */
  private Outcome run(Path tool, List<String> arguments) throws IOException, InterruptedException {
    boolean triesRiscV = arguments.contains("--platform=" + Processor.RISCV64.platform());
    Process process = program(tool, arguments).start();
    try {
      process.getOutputStream().close();
      Set<Symptom> symptoms = EnumSet.noneOf(Symptom.class);
      Optional<RegistryTrouble> trouble = Optional.empty();
      try (BufferedReader output = process.inputReader(UTF_8)) {
        for (String line = output.readLine(); line != null; line = output.readLine()) {
          if (!(triesRiscV && Symptom.NO_BASE.words.matcher(line).find())) {
            progress.note("  " + Names.printable(line));
          }
          if (PULL.matcher(line).find()) {
            trouble = RegistryTrouble.in(line);
          }
          for (Symptom symptom : Symptom.values()) {
            if (symptom.words.matcher(line).find()) {
              symptoms.add(symptom);
            }
          }
        }
      }
      return new Outcome(process.waitFor() != 0, symptoms, trouble);
    } finally {
      process.destroy();
    }
  }
}
