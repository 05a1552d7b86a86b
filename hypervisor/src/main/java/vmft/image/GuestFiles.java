package vmft.image;

import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The files that make up a guest. Any of them may be null.
 *
 * @param kernel a Linux {@code Image}, an ELF file or a flat binary
 * @param initrd the initial file system, passed to the kernel as it is
 * @param bios a firmware file, {@link #DEFAULT_BIOS} to let the hypervisor act as firmware, {@link
 *     #NO_BIOS} to start the kernel in machine mode, or null for the kernel's usual choice
 * @param deviceTree replaces the machine's own device tree
 * @param disk an image file for the machine's disk
 * @param snapshot the state in which the machine starts, instead of power-on
 * @param entry {@link #LOWEST_ENTRY} to start an ELF kernel at its lowest address, or null for the
 *     entry point in its header
 * @param containerDisk a further disk with the images of containers. It is read-only and belongs to
 *     the guest like its kernel, so the machine can also have a disk outside itself
 */
public record GuestFiles(
    Path kernel,
    Path initrd,
    String bios,
    Path deviceTree,
    Path disk,
    Path snapshot,
    String entry,
    Path containerDisk) {
  public static final String DEFAULT_BIOS = "default";
  public static final String NO_BIOS = "none";

  public static final String LOWEST_ENTRY = "lowest";

  /** The name of the container disk in texts, digests and {@code guest.properties}. */
  public static final String CONTAINER_DISK = "container-disk";

  public static final long MAX_CONTAINER_DISK_BYTES = 32L << 30;

  public static final GuestFiles NONE = new GuestFiles(null, null, null, null, null, null);

  /** Files whose kernel starts at its usual entry point. */
  public GuestFiles(
      Path kernel, Path initrd, String bios, Path deviceTree, Path disk, Path snapshot) {
    this(kernel, initrd, bios, deviceTree, disk, snapshot, null, null);
  }

  public static GuestFiles of(Path kernel) {
    return new GuestFiles(kernel, null, null, null, null, null);
  }

  /** The firmware file; null if there is none. */
  public Path biosFile() {
    boolean isFile = bios != null && !bios.equals(DEFAULT_BIOS) && !bios.equals(NO_BIOS);
    return isFile ? Path.of(bios) : null;
  }

  /** Whether the kernel is all that a machine starts with. */
  public boolean isOneFile() {
    return initrd == null
        && bios == null
        && deviceTree == null
        && entry == null
        && containerDisk == null;
  }

  /** Whether the files include something to run, and a kernel if they include an initrd. */
  public boolean isStartable() {
    return kernel != null || biosFile() != null && initrd == null;
  }

  /** Whether all files exist that a machine starts with. */
  public boolean exist() {
    return Stream.of(kernel, initrd, biosFile(), deviceTree, containerDisk)
        .filter(Objects::nonNull)
        .allMatch(Files::isRegularFile);
  }

  /** The files that the guest consists of. A snapshot is not one of them. */
  public List<Path> parts() {
    return Stream.of(kernel, initrd, biosFile(), deviceTree, disk, containerDisk)
        .filter(Objects::nonNull)
        .toList();
  }

  public GuestFiles withDisk(Path path) {
    return new GuestFiles(kernel, initrd, bios, deviceTree, path, snapshot, entry, containerDisk);
  }

  public GuestFiles withSnapshot(Path path) {
    return new GuestFiles(kernel, initrd, bios, deviceTree, disk, path, entry, containerDisk);
  }

  /** Merges two sets of files. Those in {@code other} take precedence. */
  public GuestFiles overriddenBy(GuestFiles other) {
    return new GuestFiles(
        other.kernel == null ? kernel : other.kernel,
        other.initrd == null ? initrd : other.initrd,
        other.bios == null ? bios : other.bios,
        other.deviceTree == null ? deviceTree : other.deviceTree,
        other.disk == null ? disk : other.disk,
        other.snapshot == null ? snapshot : other.snapshot,
        other.entry == null ? entry : other.entry,
        other.containerDisk == null ? containerDisk : other.containerDisk);
  }

  /** Applies a function to every path. */
  public GuestFiles map(UnaryOperator<Path> change) {
    return new GuestFiles(
        kernel == null ? null : change.apply(kernel),
        initrd == null ? null : change.apply(initrd),
        biosFile() == null ? bios : change.apply(biosFile()).toString(),
        deviceTree == null ? null : change.apply(deviceTree),
        disk == null ? null : change.apply(disk),
        snapshot == null ? null : change.apply(snapshot),
        entry,
        containerDisk == null ? null : change.apply(containerDisk));
  }

  /** The path of a single file, or lines of {@code name=path}. Stored in a trace's header. */
  public String text() {
    if (isOneFile() && disk == null && snapshot == null) {
      return kernel.toString();
    }
    StringBuilder text = new StringBuilder();
    append(text, "kernel", kernel);
    append(text, "initrd", initrd);
    append(text, "bios", bios);
    append(text, "dtb", deviceTree);
    append(text, "disk", disk);
    append(text, "snapshot", snapshot);
    append(text, "entry", entry);
    append(text, CONTAINER_DISK, containerDisk);
    return text.toString().stripTrailing();
  }

  private static void append(StringBuilder text, String name, Object value) {
    if (value != null) {
      text.append(name).append('=').append(value).append('\n');
    }
  }

  /**
   * Parses what {@link #text} returned.
   *
   * @throws InvalidPathException if this system does not allow such paths
   */
  public static GuestFiles parse(String text) {
    Map<String, String> values = new HashMap<>();
    for (String line : text.lines().toList()) {
      String[] pair = line.split("=", 2);
      values.put(pair[0], pair.length == 2 ? pair[1] : "");
    }
    boolean named = values.containsKey("kernel") || values.containsKey("bios");
    return named
        ? new GuestFiles(
            path(values.get("kernel")),
            path(values.get("initrd")),
            values.get("bios"),
            path(values.get("dtb")),
            path(values.get("disk")),
            path(values.get("snapshot")),
            values.get("entry"),
            path(values.get(CONTAINER_DISK)))
        : of(Path.of(text));
  }

  private static Path path(String text) {
    return text == null ? null : Path.of(text);
  }
}
