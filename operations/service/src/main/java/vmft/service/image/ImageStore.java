package vmft.service.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;
import vmft.core.DurableFile;
import vmft.core.Failure;
import vmft.core.FileProblem;
import vmft.core.Sha256;
import vmft.core.VmftException;
import vmft.json.Json;
import vmft.service.Names;
import vmft.service.Processor;
import vmft.service.Progress;
import vmft.service.Service;

/**
 * The images that this user has fetched. The caller has the lock of the folder.
 *
 * <pre>
 * blobs/sha256/DIGEST   layers, which images share
 * images/DIGEST         the configuration and the layers of an image
 * images/DIGEST-amd64   the same for amd64, if the digest also has an image for riscv64
 * images/KEY            the digest that a reference has had last
 * </pre>
 *
 * @param work for temporary files, on the same file system
 * @param preferred is taken if an image exists for both
 */
public record ImageStore(Path folder, Path work, Progress progress, Processor preferred) {
  private static final Pattern DIGEST = Pattern.compile("sha256:[0-9a-f]{64}");

  /**
   * @param processor null in records of the fourth preview
   * @param missing the instructions that its image for riscv64 needs in vain; mostly null
   * @param both whether it exists for both architectures; null in records of release 1.1
   */
  private record Known(
      JsonNode config, List<String> layers, Processor processor, String missing, Boolean both) {}

  /**
   * Asks where the image is for its present digest, and fetches what is missing.
   *
   * @throws VmftException with one line if the image cannot be had, or cannot run here
   */
  public Image fetch(Service.Container wanted) throws InterruptedException {
    String what = "%s: %s: ".formatted(wanted.origin(), Names.printable(wanted.reference()));
    try {
      Image image = fetch(Reference.parse(wanted.reference(), wanted.folder()), wanted.reference());
      String line =
          image.processor() == Processor.AMD64
              ? "%sfor riscv64 it needs %s, which the machine lacks; using its image for amd64"
              : "WARNING: %sit needs %s, which the machine lacks, so expect 'Illegal instruction'; use an image for RV64GC or amd64";
      missingFor(image).ifPresent(it -> progress.note(line.formatted(what, it)));
      return image;
    } catch (IOException e) {
      throw new VmftException(
          e instanceof RegistryTrouble ? Failure.UNREACHABLE : Failure.BAD_INPUT,
          what + Names.printable(FileProblem.of(e)),
          e);
    } catch (IllegalArgumentException e) {
      throw new VmftException(Failure.BAD_INPUT, what + Names.printable(e.getMessage()), e);
    }
  }

  /** See {@link MissingInstructions}. */
  Optional<String> missingFor(Image fetched) throws IOException {
    return read(fetched.digest()).map(Known::missing);
  }

  /** Whether a fetched image exists for amd64, as far as is known. */
  public boolean hasAmd64(Image fetched) {
    try {
      return fetched.processor() == Processor.AMD64
          || read(fetched.digest()).map(Known::both).orElse(false);
    } catch (IOException e) {
      return false; // it only decides about a hint
    }
  }

  private Image fetch(Reference reference, String name) throws IOException, InterruptedException {
    String version =
        reference.archive().isEmpty()
            ? ""
            : Files.readAttributes(reference.archive().get(), "unix:size,ctime,ino").toString();
    Path last =
        DurableFile.createFolders(folder.resolve("images"))
            .resolve(Names.digest(reference + version));
    Optional<Image> before = Files.exists(last) ? known(Files.readString(last)) : Optional.empty();
    if (before.isPresent() && (reference.archive().isPresent() || reference.digest().isPresent())) {
      return before.get();
    }
    if (reference.archive().isEmpty() || !HostileTar.isCompressed(reference.archive().get())) {
      return refresh(reference, name, last, before);
    }
    Path plain = Files.createTempFile(work, "archive", ".tar");
    try {
      uncompress(reference.archive().get(), plain);
      return refresh(reference.in(plain), name, last, before);
    } finally {
      Files.delete(plain);
    }
  }

  /** skopeo 1.9 cannot read what {@code docker save | gzip} writes. */
  private void uncompress(Path archive, Path plain) throws IOException {
    ContainerDisk.Limits limits = new ContainerDisk.Limits(work);
    try (InputStream in = HostileTar.uncompressed(archive, bytes -> {});
        OutputStream out = Files.newOutputStream(plain)) {
      byte[] part = new byte[1 << 20];
      int bytes;
      while ((bytes = in.readNBytes(part, 0, part.length)) > 0) {
        limits.spend("", bytes);
        out.write(part, 0, bytes);
      }
    }
  }

  /**
   * @param last gets the digest
   * @param before serves if the registry is in trouble
   */
  private Image refresh(Reference reference, String name, Path last, Optional<Image> before)
      throws IOException, InterruptedException {
    if (reference.isInRegistry()) { // one that does not answer takes a minute
      progress.note("Asking the registry for " + name);
    }
    try {
      Image image = RegistryTrouble.retry(() -> present(reference, name));
      DurableFile.replace(last, image.digest().getBytes(UTF_8));
      return image;
    } catch (RegistryTrouble e) {
      if (before.isEmpty()) {
        throw e;
      }
      progress.note(
          "WARNING: %s: %s. Using the image that was fetched before"
              .formatted(name, Names.printable(e.getMessage())));
      return before.get();
    }
  }

  private Image present(Reference reference, String name) throws IOException, InterruptedException {
    byte[] manifest = skopeo(reference, preferred).manifest();
    String digest = "sha256:" + Sha256.of(manifest);
    if (!reference.digest().orElse(digest).equals(digest)) { // 'inspect --raw' does not check it
      throw new IOException("its registry has sent another image, with the digest " + digest);
    }
    if (known(digest).isEmpty()) {
      Known image = downloadBest(reference.pinned(digest), name, json(manifest));
      DurableFile.replace(
          recordOf(digest, image.both ? preferred : Processor.RISCV64),
          Json.line(image).getBytes(UTF_8));
    }
    return known(digest).orElseThrow(() -> new IOException("skopeo has not stored all its layers"));
  }

  private Skopeo skopeo(Reference reference, Processor processor) throws IOException {
    return new Skopeo(reference, processor, Files.createTempDirectory(work, "skopeo"));
  }

  private Known downloadBest(Reference reference, String name, JsonNode manifest)
      throws IOException, InterruptedException {
    List<JsonNode> platforms = manifest.path("manifests").findValues("platform");
    Known first = download(reference, name, choose(platforms));
    boolean both = namesOf(platforms).contains(first.processor.other().platform());
    Known best = first.missing != null && both ? download(reference, name, Processor.AMD64) : first;
    return new Known(best.config, best.layers, best.processor, first.missing, both);
  }

  private Known download(Reference reference, String name, Processor ofIndex)
      throws IOException, InterruptedException {
    JsonNode configuration = json(skopeo(reference, ofIndex).configuration());
    Processor processor = choose(List.of(configuration));
    Image.Config config = Image.Config.of(configuration.path("config"));
    int count = configuration.path("rootfs").path("diff_ids").size();
    if (count > Image.MAX_LAYERS) {
      throw new IOException(
          "expected at most %d layers, found %d".formatted(Image.MAX_LAYERS, count));
    }
    progress.note("Fetching %s, %d layer%s".formatted(name, count, count == 1 ? "" : "s"));
    Path index =
        skopeo(reference, ofIndex).copyTo(DurableFile.createFolders(folder.resolve("blobs")));
    JsonNode copied =
        json(
            Files.readAllBytes(
                blob(json(Files.readAllBytes(index)).at("/manifests/0/digest").asString(""))));
    List<Layer> layers = new ArrayList<>();
    for (JsonNode layer : copied.path("layers")) {
      String digest = layer.path("digest").asString("");
      layers.add(new Layer(digest, blob(digest)));
      DurableFile.adopt(blob(digest));
    }
    if (layers.size() != count) {
      throw new IOException(
          "its configuration names %d layers, but it has %d".formatted(count, layers.size()));
    }
    return new Known(
        configuration.path("config"),
        layers.stream().map(Layer::key).toList(),
        processor,
        processor == Processor.RISCV64 ? MissingInstructions.of(layers, config).orElse(null) : null,
        false);
  }

  /** Attestations have the platform {@code unknown}. */
  private static List<String> namesOf(List<JsonNode> platforms) {
    return platforms.stream()
        .map(it -> it.path("os").asString("") + "/" + it.path("architecture").asString(""))
        .filter(it -> !it.startsWith("unknown/"))
        .distinct()
        .toList();
  }

  /** An index need not name platforms. */
  private Processor choose(List<JsonNode> platforms) throws IOException {
    List<String> names = namesOf(platforms);
    for (Processor processor : List.of(preferred, preferred.other())) {
      if (platforms.isEmpty() || names.contains(processor.platform())) {
        return processor;
      }
    }
    throw new IOException(
        "it exists only for %s, and the machine needs linux/riscv64 or linux/amd64; build it with: docker buildx build --platform linux/amd64"
            .formatted(String.join(", ", names)));
  }

  private static JsonNode json(byte[] text) throws IOException {
    return Json.read(new String(text, UTF_8), JsonNode.class)
        .orElseThrow(() -> new IOException("its description is not valid JSON"));
  }

  private Path blob(String digest) throws IOException {
    if (!DIGEST.matcher(digest).matches()) {
      throw new IOException("expected a SHA-256 digest, found '" + digest + "'");
    }
    return folder.resolve("blobs").resolve(digest.replace(':', '/'));
  }

  private Path recordOf(String digest, Processor processor) throws IOException {
    return folder
        .resolve("images")
        .resolve(blob(digest).getFileName() + (processor == Processor.AMD64 ? "-amd64" : ""));
  }

  private Optional<Known> read(String digest) throws IOException {
    Path own = recordOf(digest, preferred);
    Path file = Files.exists(own) ? own : recordOf(digest, Processor.RISCV64);
    return Files.exists(file)
        ? Json.read(Files.readString(file), Known.class)
            .filter(it ->
                file.equals(own) || it.processor == preferred || Boolean.FALSE.equals(it.both))
        : Optional.empty();
  }

  /**
   * Returns a fetched image, and counts its layers as used. It is empty unless all of them are
   * here.
   */
  private Optional<Image> known(String digest) throws IOException {
    Optional<Known> known = read(digest);
    List<Layer> layers = new ArrayList<>();
    for (String layer : known.map(Known::layers).orElse(List.of())) {
      if (!blob(layer).toFile().setLastModified(System.currentTimeMillis())) {
        return Optional.empty();
      }
      layers.add(new Layer(layer, blob(layer)));
    }
    return known.map(it ->
        new Image(
            digest,
            it.processor == null ? Processor.RISCV64 : it.processor,
            layers,
            Image.Config.of(it.config == null ? Json.MAPPER.createObjectNode() : it.config)));
  }
}
