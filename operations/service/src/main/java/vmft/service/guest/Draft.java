package vmft.service.guest;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;
import vmft.core.VmftException;
import vmft.json.Json;
import vmft.service.Application;
import vmft.service.Names;
import vmft.service.Processor;
import vmft.service.image.Image;
import vmft.service.image.Layer;
import vmft.service.image.Part;

/**
 * An application whose images have been found. It becomes a new guest, or the next release of a
 * running one.
 */
public final class Draft {
  /**
   * Raise it when the runtime of an earlier release could not run what {@link Settings} writes, or
   * could not continue its boot with this release's runtime.
   */
  private static final int FORMAT = 1;

  // The keys of what only a boot changes
  private static final String KIND = "kind";
  private static final String SYSCTLS = "sysctls";
  private static final String TRANSLATOR = "translator";
  private static final String KERNEL = "kernel";
  private static final String RUNTIME = "runtime";

  final String name;
  final Application application;
  final Map<String, Image> images;
  final Parts parts;
  private final Processor processor;

  /** The runtime's folder, or empty if the images stay as the guest has them. */
  private final Optional<RuntimeFolder> runtime;

  Draft(
      String name,
      Processor processor,
      Application application,
      Map<String, Image> images,
      Parts parts,
      Optional<RuntimeFolder> runtime) {
    this.name = name;
    this.processor = processor;
    this.application = application;
    this.images = images;
    this.parts = parts;
    this.runtime = runtime;
  }

  /** Drafts a release whose parts the guest has. It reads, fetches and builds nothing. */
  public static Draft of(Release release, String name, Processor processor) {
    Parts parts = new Parts(release.files(), _ -> false, _ -> {});
    return new Draft(
        name, processor, release.application(), release.images(), parts, Optional.empty());
  }

  public Application application() {
    return application;
  }

  String hostname() {
    return name.substring(0, Math.min(name.length(), 63));
  }

  /** A word {@code SERVICE=IMAGE} for each service. */
  public String imageNames() {
    return Release.imageNames(application, images);
  }

  boolean translates() {
    return images.values().stream().anyMatch(it -> it.processor() != processor);
  }

  /** Refuses a draft that has only what a running guest keeps, and so cannot become a new guest. */
  public void requireImage() {
    var _ = runtime();
  }

  RuntimeFolder runtime() {
    return runtime.orElseThrow(Draft::lacksImage);
  }

  Part part(String key) {
    Part part = parts.get(key);
    if (part instanceof Layer layer && layer.file() == null) {
      throw lacksImage();
    }
    return part;
  }

  private static VmftException lacksImage() {
    return VmftException.badInput(
        "this change needs a new guest, and so the images; repeat --container, --package or --file");
  }

  /**
   * @param numbers see {@link Routes#keeping}
   */
  public Version version(Map<String, Integer> numbers) {
    Map<String, String> files =
        new Settings(hostname(), processor, application, images, parts, numbers).files();
    String digest = Names.digest(files.toString());
    files.merge(".machine", Shell.variable("digest", digest), String::concat);
    Release release = Release.of(application, images, parts);
    files.put(".recipe", Json.line(release)); // the runtime of vmft 1.3 hands this file back, too
    files.put(".boot", "processor=%s %s\n".formatted(processor, words(ownFacts())));
    if (!application.routed()) {
      files.put(".named", release.namedOptions());
    }
    return new Version(
        release, files, digest, StreamSupport.stream(parts.keys().spliterator(), false).toList());
  }

  static String words(Map<String, String> facts) {
    return facts.entrySet().stream().map(Object::toString).collect(Collectors.joining(" "));
  }

  /** Those of the {@link #bootFacts} that do not depend on the runtime. */
  private Map<String, String> ownFacts() {
    Map<String, String> facts = new TreeMap<>();
    facts.put(KIND, FORMAT + (application.routed() ? "-compose" : "-single"));
    facts.put(SYSCTLS, Names.digest(application.sysctls().toString()));
    if (translates()) {
      facts.put(TRANSLATOR, "yes");
    }
    return facts;
  }

  /** What only a boot changes, as words {@code KEY=VALUE}. */
  Map<String, String> bootFacts() throws IOException {
    Map<String, String> facts = ownFacts();
    if (runtime.isPresent()) {
      facts.put(KERNEL, runtime.get().property("kernel-version").replace(' ', '_'));
      facts.put(
          RUNTIME, Names.digest(Files.readString(runtime.get().path().resolve("SHA256SUMS"))));
    }
    return facts;
  }

  /** Whether a guest with these {@link #bootFacts} has to boot for other settings of its kernel. */
  public boolean hasOtherSysctlsThan(Map<String, String> ofGuest) {
    return !ownFacts().get(SYSCTLS).equals(ofGuest.get(SYSCTLS));
  }

  /**
   * What only a new guest changes, in the operator's words.
   *
   * @param ofGuest its {@link #bootFacts}
   * @param wantsKernel whether another kernel counts
   */
  public List<String> reasonsForNewGuest(Map<String, String> ofGuest, boolean wantsKernel)
      throws IOException {
    Map<String, String> words =
        Map.of(
            KIND, "the kind of its services", TRANSLATOR, "its translator", KERNEL, "its kernel");
    return bootFacts().entrySet().stream()
        .filter(it -> !it.getValue().equals(ofGuest.get(it.getKey())))
        .map(Map.Entry::getKey)
        .filter(it -> words.containsKey(it) && (wantsKernel || !it.equals(KERNEL)))
        .map(words::get)
        .toList();
  }

  /** Whether a guest with these {@link #bootFacts} has another kernel than a new one would get. */
  public boolean hasOtherKernelThan(Map<String, String> ofGuest) throws IOException {
    return runtime.isPresent() && !bootFacts().get(KERNEL).equals(ofGuest.get(KERNEL));
  }

  /**
   * A runtime that a running guest can keep for its next boot.
   *
   * @param key of its part
   */
  public record NextRuntime(String key, String digest, Path initramfs) {}

  /**
   * Returns the new runtime for a guest with these {@link #bootFacts}. It is empty if the guest has
   * this runtime already, or has another kernel.
   */
  public Optional<NextRuntime> runtimeFor(Map<String, String> ofGuest) throws IOException {
    String digest = bootFacts().get(RUNTIME);
    if (runtime.isEmpty() || digest.equals(ofGuest.get(RUNTIME)) || hasOtherKernelThan(ofGuest)) {
      return Optional.empty();
    }
    Path initramfs = runtime.get().path().resolve(GuestBuilder.INITRD);
    return Optional.of(new NextRuntime(Parts.keyOf(runtime.get().layer()), digest, initramfs));
  }
}
