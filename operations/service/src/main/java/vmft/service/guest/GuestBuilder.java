package vmft.service.guest;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.commons.compress.archivers.cpio.CpioArchiveEntry;
import org.apache.commons.compress.archivers.cpio.CpioArchiveOutputStream;
import org.apache.commons.compress.archivers.cpio.CpioConstants;
import vmft.core.DurableFile;
import vmft.core.Failure;
import vmft.core.FileDigest;
import vmft.core.Folders;
import vmft.core.VmftException;
import vmft.service.Application;
import vmft.service.ArchitectureChoice;
import vmft.service.Mount;
import vmft.service.Names;
import vmft.service.Processor;
import vmft.service.Progress;
import vmft.service.Service;
import vmft.service.image.ContainerDisk;
import vmft.service.image.Image;
import vmft.service.image.Layer;
import vmft.service.image.Part;

/**
 * Builds the guest of an application: the runtime's kernel, its initramfs with the settings
 * appended, and the container disk. So a change of settings leaves the large disk as it is. Equal
 * inputs give equal files, on every host.
 */
public record GuestBuilder(BuildCache cache, Progress progress) {
  /** Linux, the runtime and a small program. */
  public static final int MIN_MEMORY_MIB = 192;

  private static final String KERNEL = "Image";
  static final String INITRD = "initramfs.cpio";
  private static final String DISK = "containers.img";
  private static final String PROPERTIES = "guest.properties";
  private static final List<String> FILES = List.of(KERNEL, INITRD, DISK, PROPERTIES);

  /** Python would keep its output from the logs. */
  private static final List<String> PACKAGE_ENVIRONMENT =
      List.of("LANG=C.UTF-8", "PYTHONUNBUFFERED=1");

  /**
   * What the machine of a guest gets unless options say otherwise.
   *
   * @param volume as {@code --volume} takes it
   * @param ports as {@code --publish} takes them
   */
  public record Defaults(Optional<Integer> memoryMiB, Optional<String> volume, List<String> ports) {
    public static final Defaults USUAL =
        new Defaults(Optional.empty(), Optional.empty(), List.of());
  }

  /**
   * What a draft takes from the release that it amends.
   *
   * @param renewed the services whose images are found anew
   * @param copies the only files of this host that the draft has anew
   */
  public record Base(Release release, Set<String> renewed, List<Mount.Copy> copies) {}

  /**
   * Fetches the images first, because most mistakes are there.
   *
   * @param name becomes the host name
   * @param refresh whether to look for newer packages
   * @throws VmftException with one line for wrong input
   */
  public Draft draft(
      String name,
      Application application,
      ArchitectureChoice first,
      boolean refresh,
      Optional<Base> base)
      throws IOException, InterruptedException {
    Map<String, Image> images = new HashMap<>();
    base.ifPresent(it -> {
      images.putAll(it.release.images());
      images.keySet().removeAll(it.renewed);
    });
    List<Service> renewed =
        application.services().stream().filter(it -> !images.containsKey(it.name())).toList();
    ServiceImages found =
        ServiceImages.gather(application.withServices(renewed), first, cache, progress);
    Processor processor = found.choice().processor();
    images.putAll(found.images());
    boolean translates = images.values().stream().anyMatch(it -> it.processor() != processor);
    for (Service service : application.services()) {
      List<Mount> mounts = base.map(it -> List.<Mount>copyOf(it.copies)).orElse(service.mounts());
      CopiedPrograms.check(
          service.with(service.source(), service.launch(), mounts),
          translates ? Set.of(Processor.values()) : Set.of(processor),
          progress);
      CopiedLinks.check(mounts, progress);
    }
    Parts own =
        new Parts(
            base.map(it -> it.release.files()).orElse(Map.of()),
            path ->
                base.stream()
                    .allMatch(
                        it -> it.copies.stream().anyMatch(copy -> copy.source().equals(path))),
            progress);
    if (renewed.isEmpty()) {
      return new Draft(name, processor, application, images, own, Optional.empty());
    }
    progress.note(found.choice().line(name, translates, found.allHaveAmd64()));
    for (String service : found.translated()) {
      progress.note(
          "%s is %s"
              .formatted(
                  application.routed() ? "Service " + service : "The service",
                  Processor.TRANSLATED));
    }
    List<String> packages = new ArrayList<>();
    for (Service service : renewed) {
      if (service.source() instanceof Service.Packages named) {
        packages.addAll(named.withTools());
      }
    }
    DebianParts parts = DebianParts.build(processor, packages, translates, refresh);
    if (parts.layer().isPresent()) {
      Layer layer = layerOf(parts.layer().get());
      Image image =
          new Image(
              layer.key(),
              processor,
              List.of(layer),
              Image.Config.withEnvironment(PACKAGE_ENVIRONMENT));
      renewed.forEach(service -> images.putIfAbsent(service.name(), image));
    }
    return new Draft(
        name, processor, application, images, own, Optional.of(new RuntimeFolder(parts.runtime())));
  }

  /** Returns a file with one part for a running guest. It lasts while the cache is open. */
  public Path pack(Draft draft, String key) throws IOException, InterruptedException {
    return pack(key, draft.part(key));
  }

  /**
   * Returns a file with the runtime's part for a running guest. It lasts while the cache is open.
   */
  public Path packRuntime(Draft draft) throws IOException, InterruptedException {
    Layer programs = draft.runtime().layer();
    return pack(Parts.keyOf(programs), programs);
  }

  private Path pack(String key, Part part) throws IOException, InterruptedException {
    Path file = cache.work().resolve(key);
    write(new ContainerDisk().add(key, part), file);
    return file;
  }

  public static int usualMemoryMiB(Application application) {
    return Math.min(2048, 256 + 256 * application.services().size());
  }

  private static Layer layerOf(Path file) throws IOException {
    return new Layer("sha256:" + FileDigest.of(file), file);
  }

  /**
   * Returns a folder with a {@code guest.properties}, which never changes.
   *
   * @param publishes whether the ports of the application are defaults, too
   */
  public Path build(Draft draft, Defaults defaults, boolean publishes)
      throws IOException, InterruptedException {
    String name = draft.name;
    Path runtime = draft.runtime().path();
    Version version = draft.version(Map.of());
    ContainerDisk disk = new ContainerDisk();
    version.parts().forEach(key -> disk.add(key, draft.part(key)));
    Map<String, byte[]> files = new TreeMap<>(draft.runtime().firstModules());
    version.files().forEach((path, text) -> files.put("built-in/" + path, text.getBytes(UTF_8)));
    files.put("services/.runtime", addRuntime(draft, version, disk).getBytes(UTF_8));
    byte[] settings = archive(draft.hostname(), files);
    String properties = properties(draft, defaults, publishes);
    String key =
        Names.digest(
            String.join(
                "\n",
                name,
                Files.readString(runtime.resolve("SHA256SUMS")),
                disk.key(),
                properties,
                HexFormat.of().formatHex(settings)));
    Path guest = cache.guest(key, name);
    if (!FILES.stream().map(guest::resolve).allMatch(Files::exists)) {
      Path unfinished = Files.createDirectory(cache.work().resolve("guest"));
      DurableFile.share(packed(disk), unfinished.resolve(DISK));
      DurableFile.replace(
          unfinished.resolve(KERNEL),
          out -> Files.copy(runtime.resolve(KERNEL), out),
          DurableFile.FROZEN);
      DurableFile.replace(
          unfinished.resolve(INITRD),
          out -> {
            Files.copy(runtime.resolve(INITRD), out);
            out.write(settings);
          },
          DurableFile.FROZEN);
      DurableFile.replace(
          unfinished.resolve(PROPERTIES), properties.getBytes(UTF_8), DurableFile.FROZEN);
      Folders.delete(guest);
      DurableFile.createFolders(guest.getParent());
      DurableFile.rename(unfinished, guest);
    }
    cache.pruneAfterUsing(guest);
    return guest;
  }

  /** Adds the runtime's own parts, and returns what the guest's scripts need to know of them. */
  private static String addRuntime(Draft draft, Version version, ContainerDisk disk)
      throws IOException {
    Layer programs = draft.runtime().layer();
    disk.add(Parts.keyOf(programs), programs);
    String translator = "";
    if (draft.translates()) {
      Layer layer = layerOf(draft.runtime().translator());
      disk.add(Parts.keyOf(layer), layer);
      translator = Parts.folderOf(Parts.keyOf(layer));
    }
    String boot = Draft.words(draft.bootFacts());
    return Shell.variable("runtime", Parts.keyOf(programs))
        + Shell.variable("translator", translator)
        + Shell.variable("boot", boot)
        + Shell.variable("built", Names.digest(version.digest() + boot));
  }

  private void write(ContainerDisk disk, Path file) throws InterruptedException {
    try {
      disk.write(file, progress);
    } catch (IOException e) {
      throw new VmftException(Failure.BAD_INPUT, e.getMessage(), e);
    }
  }

  private Path packed(ContainerDisk disk) throws IOException, InterruptedException {
    Path file = cache.disk(disk.key());
    if (Files.notExists(file)) {
      Path unfinished = cache.work().resolve(DISK);
      write(disk, unfinished);
      Files.setPosixFilePermissions(unfinished, PosixFilePermissions.fromString("r--------"));
      DurableFile.adopt(unfinished);
      DurableFile.rename(unfinished, file);
    }
    return file;
  }

  /** Linux unpacks one archive after the other. */
  private static byte[] archive(String hostname, Map<String, byte[]> files) throws IOException {
    Map<String, byte[]> entries = new TreeMap<>(files);
    files.keySet().forEach(path -> entries.put(path.replaceFirst("/[^/]*$", ""), null));
    entries.put("etc/hostname", (hostname + "\n").getBytes(UTF_8));
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (CpioArchiveOutputStream cpio =
        new CpioArchiveOutputStream(bytes, CpioConstants.FORMAT_NEW)) {
      for (Map.Entry<String, byte[]> each : entries.entrySet()) {
        byte[] content = Objects.requireNonNullElse(each.getValue(), new byte[0]);
        CpioArchiveEntry entry =
            new CpioArchiveEntry(CpioConstants.FORMAT_NEW, each.getKey(), content.length);
        entry.setMode(
            each.getValue() == null ? CpioConstants.C_ISDIR | 0700 : CpioConstants.C_ISREG | 0644);
        entry.setTime(1); // else it would be the present one
        cpio.putArchiveEntry(entry);
        cpio.write(content);
        cpio.closeArchiveEntry();
      }
    }
    return bytes.toByteArray();
  }

  private static String properties(Draft draft, Defaults defaults, boolean publishes)
      throws IOException {
    Application application = draft.application;
    int memory = defaults.memoryMiB().orElse(usualMemoryMiB(application));
    Stream<String> ports =
        Stream.concat(
            application.ports().stream().filter(_ -> publishes).map(Application.Port::publication),
            defaults.ports().stream());
    return """
    kernel=%s
    initrd=%s
    container-disk=%s
    append=%s quiet
    memory-mib=%d
    understands=address,address6,balloon,volume,wish
    kernel-version=%s
    service.images=%s
    service.routed=%s
    service.volume=%s
    service.publish=%s
    """
        .formatted(
            KERNEL,
            INITRD,
            DISK,
            draft
                .runtime()
                .property("append")
                .replaceFirst(" (earlycon=sbi|earlyprintk=ttyS0)", ""),
            memory,
            draft.runtime().property("kernel-version"),
            draft.imageNames(),
            application.routed(),
            defaults.volume().orElse(""),
            ports.collect(Collectors.joining(" ")));
  }

  /**
   * Gives a built guest a place of its own, instead of an earlier one of that name.
   *
   * @throws VmftException if something else has that name
   */
  public static void install(Path guest, Path place) throws IOException {
    if (Files.exists(place) && Files.notExists(place.resolve(DISK))) {
      throw VmftException.badInput(
          "the name %s is taken by %s; choose another one", place.getFileName(), place);
    }
    Path next =
        DurableFile.createFolders(place.getParent()).resolve("." + place.getFileName() + ".new");
    Folders.delete(next);
    DurableFile.createFolders(next, DurableFile.PRIVATE_FOLDER);
    for (String file : FILES) {
      DurableFile.share(guest.resolve(file), next.resolve(file));
    }
    Path old = next.resolveSibling("." + place.getFileName() + ".old");
    Folders.delete(old);
    if (Files.exists(place)) {
      DurableFile.rename(place, old);
    }
    DurableFile.rename(next, place);
    Folders.delete(old);
  }
}
