package vmft.cli.disk;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import vmft.cli.disk.VmDescription.Disk;
import vmft.cli.disk.VmDescription.Medium;
import vmft.core.VmftException;
import vmft.device.disk.Drive;
import vmft.device.disk.Drives;
import vmft.machine.MachineConfig;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.DiskCopy;
import vmft.nbd.store.JoinedStore;

/**
 * A virtual machine from another hypervisor, with the files of its disks: a description, or a bare
 * disk.
 *
 * @param path as the operator has typed it
 * @param drives its disks, one behind the other
 * @param images the content of each of those
 * @param leftOut the names of described disks and CDs that it does not get
 */
public record ForeignMachine(
    Path path,
    VmDescription description,
    Drives drives,
    List<QemuImg> images,
    List<String> leftOut) {

  /** The value of {@code --disk-file} that leaves a disk out. */
  private static final String NONE = "none";

  /** Whether a guest is such a machine, and not a kernel. */
  public static boolean isOne(Path path) {
    return ForeignDisk.isOne(path) || DescriptionFile.isOne(path);
  }

  /** The name of its machine, unless an option has another. */
  public static String nameOf(Path path) {
    Optional<String> described =
        DescriptionFile.isOne(path)
            ? DescriptionFile.read(path).machine().name()
            : Optional.empty();
    return described
        .filter(it -> it.matches("\\w[ -.0-~]{0,62}"))
        .orElse(path.getFileName().toString().replaceFirst("(?<=.)\\.\\w+$", ""));
  }

  /**
   * Finds and checks the files, without reading their data.
   *
   * @param named the files that the operator has named, by their disks
   * @param cloudInit the image of a {@link CloudInitDrive}
   * @throws VmftException with one line
   */
  public static ForeignMachine open(Path path, Map<String, String> named, Optional<Path> cloudInit)
      throws IOException, InterruptedException {
    try {
      ForeignMachine machine =
          DescriptionFile.isOne(path)
              ? described(DescriptionFile.read(path), named)
              : bare(path, named);
      return cloudInit.isEmpty()
          ? machine
          : machine.plus(
              CloudInitDrive.NAME,
              machine.bootDrive().bus(),
              false,
              Drive.Labels.NONE,
              new ForeignDisk(cloudInit.get(), ForeignDisk.RAW));
    } catch (IllegalArgumentException e) {
      throw VmftException.badInput("%s: %s", path, DescriptionFile.printable(e.getMessage()));
    }
  }

  private static ForeignMachine bare(Path path, Map<String, String> named)
      throws IOException, InterruptedException {
    if (!named.isEmpty()) {
      throw new IllegalArgumentException("--disk-file needs a description, such as 100.conf");
    }
    return new ForeignMachine(path, VmDescription.ofBareDisk(), Drives.NONE, List.of(), List.of())
        .plus("vda", Drive.Bus.VIRTIO, true, Drive.Labels.NONE, ForeignDisk.of(path));
  }

  private static ForeignMachine described(DescriptionFile file, Map<String, String> named)
      throws IOException, InterruptedException {
    List<String> names = file.machine().disks().stream().map(Disk::name).toList();
    if (names.isEmpty()
        || names.size() > Drives.MAX
        || names.stream().distinct().count() < names.size()) {
      throw new IllegalArgumentException(
          "expected 1 to %d disks with names of their own, found %d"
              .formatted(Drives.MAX, names.size()));
    }
    for (String name : named.keySet()) {
      if (!names.contains(name)) {
        throw VmDescription.unexpected("--disk-file", "one of " + String.join(", ", names), name);
      }
    }
    List<String> leftOut = new ArrayList<>();
    ForeignMachine machine =
        new ForeignMachine(file.path(), file.machine(), Drives.NONE, List.of(), leftOut);
    Map<List<Object>, String> users = new HashMap<>();
    // A CD becomes a disk, so it comes last, where it takes no other's name.
    for (Disk disk :
        file.machine().disks().stream().sorted(Comparator.comparing(Disk::medium)).toList()) {
      Optional<ForeignDisk> found = fileOf(disk, file, named.get(disk.name()));
      if (found.isEmpty()) {
        leftOut.add(disk.name());
        continue;
      }
      String other =
          users.put(List.of(found.get().file().toRealPath(), found.get().slice()), disk.name());
      if (other != null) {
        throw new IllegalArgumentException(
            "the disks %s and %s would both come from %s; name the file of each with --disk-file"
                .formatted(other, disk.name(), found.get().file()));
      }
      // The initrd has the driver of the boot disk's bus, and cloud-init looks for its drive early.
      Drive.Bus bus = disk.medium() == Medium.DISK ? disk.bus() : machine.bootDrive().bus();
      machine = machine.plus(disk.name(), bus, disk.writable(), disk.labels(), found.get());
      if (machine.images.getLast().bytes() < disk.statedBytes()) {
        throw found
            .get()
            .refusal(
                "it is cut short: the description has %d bytes for %s, and the file %d; copy it again, or correct size="
                    .formatted(disk.statedBytes(), disk.name(), machine.images.getLast().bytes()));
      }
    }
    var _ = machine.bootDrive();
    return machine;
  }

  /**
   * @param named by the operator, or null
   */
  private static Optional<ForeignDisk> fileOf(Disk disk, DescriptionFile file, String named)
      throws IOException {
    if (named != null) {
      return named.equals(NONE)
          ? Optional.empty()
          : Optional.of(DescriptionFile.open(disk, Path.of(named)));
    }
    Optional<ForeignDisk> found = file.find(disk);
    if (found.isEmpty() && disk.medium() != Medium.CD) {
      String name = DescriptionFile.nameOf(disk.source());
      throw file.refusal(
          "%s %s has no file. %s --disk-file %2$s=FILE, or leave it out with --disk-file %2$s=none"
              .formatted(
                  disk.medium() == Medium.DISK ? "the disk" : "cloud-init's drive",
                  disk.name(),
                  name.isEmpty() || !file.archived().isEmpty()
                      ? "If it is blank or compressed, make a plain file and name it with"
                      : "Copy %.200s into the description's folder, or name it with"
                          .formatted(name)));
    }
    return found;
  }

  private ForeignMachine plus(
      String name, Drive.Bus bus, boolean writable, Drive.Labels labels, ForeignDisk file)
      throws IOException, InterruptedException {
    List<QemuImg> more = new ArrayList<>(images);
    more.add(QemuImg.open(file));
    Drives next = drives.plus(name, bus, writable, labels, more.getLast().bytes());
    return new ForeignMachine(path, description, next, more, leftOut);
  }

  /** The disk where the loader looks first. */
  public Drive bootDrive() {
    return description
        .bootDisk()
        .flatMap(drives::named)
        .or(() -> drives.all().stream().findFirst())
        .orElseThrow(
            () -> new IllegalArgumentException("expected a disk to boot from, found none"));
  }

  /** Whether it is only one disk, which the hosts need not know more about. */
  public boolean isBare() {
    return description.disks().isEmpty() && images.size() == 1;
  }

  /** What the loader has to know, as kernel arguments with a blank in front of each. */
  public String loaderArguments() {
    return isBare()
        ? ""
        : " vmft.disk="
            + drives.deviceOf(bootDrive())
            + description.firmware().map(it -> " vmft.firmware=" + it).orElse("");
  }

  /** Its UUID, as a {@link MachineConfig} takes it; empty if it has none in that form. */
  public Optional<String> uuid() {
    return description
        .uuid()
        .map(it -> it.toLowerCase(Locale.ROOT).replaceAll("[-{} ]", ""))
        .map(it -> it.replaceFirst("(.{8})(.{4})(.{4})(.{4})", "$1-$2-$3-$4-"))
        .filter(it -> it.matches(MachineConfig.UUID));
  }

  /** The files that another program writes to. */
  public List<Path> filesInUse() {
    return images.stream().filter(QemuImg::isInUse).map(it -> it.disk().file()).toList();
  }

  /** Says where a disk comes from. */
  public String fileOf(Drive drive) {
    ForeignDisk disk = images.get(drives.all().indexOf(drive)).disk();
    return drive.name().equals(CloudInitDrive.NAME)
        ? "the options"
        : DescriptionFile.printable("%s (%s)".formatted(disk.file(), disk.format()));
  }

  /** Opens all disks as one, without a copy; see {@link QemuImg#overlay}. */
  public BlockStore overlay(Path scratch) throws IOException {
    List<BlockStore> stores = new ArrayList<>();
    try {
      for (QemuImg image : images) {
        stores.add(image.overlay(scratch));
      }
      return new JoinedStore(stores);
    } catch (IOException e) {
      new JoinedStore(stores).close();
      throw e;
    }
  }

  /** Copies all disks into one file of their size, which has only zeros. */
  public void copyTo(Path target, DiskCopy.Progress progress)
      throws IOException, InterruptedException {
    for (Drive drive : drives.all()) {
      long start = drive.from(0).start();
      images
          .get(drives.all().indexOf(drive))
          .copyTo(target, start, done -> progress.at(start + done, drives.bytes(), ""));
    }
  }
}
