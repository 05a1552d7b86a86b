package vmft.setup;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import vmft.amd64.boot.Amd64Images;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.Spelling;
import vmft.core.VmftException;
import vmft.image.BadImageException;
import vmft.image.DiskFile;
import vmft.image.GuestFiles;
import vmft.image.GuestImage;
import vmft.machine.Architecture;
import vmft.machine.MachineConfig;
import vmft.riscv64.boot.RiscvImages;

/** Finds guests by name and reads their files. */
public final class Guests {
  /** Folders of the guests that were built or come with vmft; none without the launcher. */
  private static final List<Path> GUESTS =
      Stream.of(System.getenv().getOrDefault("VMFT_GUESTS", "").split(":"))
          .filter(folder -> !folder.isEmpty())
          .map(Path::of)
          .toList();

  private Guests() {}

  /**
   * Finds a guest: a file or folder of that name, or else the guest that comes with vmft. The
   * result need not exist.
   */
  public static Path resolve(String guest) {
    Path path = Path.of(guest);
    boolean usable = Files.isRegularFile(path) || GuestFolder.isOne(path);
    if (usable || path.getNameCount() > 1) {
      return path;
    }
    String image = guest.endsWith(".elf") ? guest : guest + ".elf";
    return GUESTS.stream()
        .flatMap(guests -> Stream.of(guests.resolve(guest), guests.resolve(image)))
        .filter(found -> GuestFolder.isOne(found) || Files.isRegularFile(found))
        .findFirst()
        .orElse(path);
  }

  /** The name of a guest's version for an architecture. The small riscv64 guests have no suffix. */
  public static String nameFor(String guest, Architecture architecture) {
    String version = guest + "-" + architecture;
    return architecture == Architecture.RISCV64 && !Files.exists(resolve(version))
        ? guest
        : version;
  }

  /** Resolves a guest's name as {@link #resolve} does, but refuses a guest that does not exist. */
  public static Path existing(String guest) {
    return existing(guest, Architecture.RISCV64);
  }

  /**
   * Resolves a guest's name, and refuses one that does not exist with advice for this architecture.
   */
  public static Path existing(String guest, Architecture wanted) {
    Path path = resolve(guest);
    if (Files.exists(path)) {
      return path;
    }
    if (path.getNameCount() > 1) {
      throw VmftException.badInput("guest %s does not exist", guest);
    }
    requireCompiled(guest, GUESTS);
    List<String> names = guestNames();
    boolean isAmd64 = wanted == Architecture.AMD64;
    throw VmftException.badInput(
        Program.named(
            "no guest named '%s'.%s Available: %s. To build one: ./vmft image linux %s--package NAME"),
        guest,
        Spelling.didYouMean(guest, names),
        String.join(", ", names.stream().filter(it -> !isAmd64 || it.endsWith("-amd64")).toList()),
        isAmd64 ? "--arch amd64 " : "");
  }

  /** The launcher replaces the image of a guest that does not compile with the first error. */
  static void requireCompiled(String guest, List<Path> folders) {
    String name = guest.replaceFirst("\\.elf$", "");
    for (Path guests : folders) {
      try {
        throw new VmftException(
            Failure.FAILED,
            "guest '%s' does not compile: %s"
                .formatted(name, Files.readString(guests.resolve(name + ".error")).strip()));
      } catch (IOException e) {
        // no error here
      }
    }
  }

  /** The guests that come with vmft or were built by 'vmft image'. */
  private static List<String> guestNames() {
    return GUESTS.stream()
        .flatMap(Guests::filesIn)
        .filter(file -> file.toString().endsWith(".elf") || GuestFolder.isOne(file))
        .map(file -> file.getFileName().toString().replace(".elf", ""))
        .filter(name ->
            name.matches("[^-]*(-amd64)?")
                || GuestFolder.isOne(resolve(name))) // variants for tests
        .sorted()
        .toList();
  }

  private static Stream<Path> filesIn(Path folder) {
    try (Stream<Path> files = Files.list(folder)) {
      return files.toList().stream();
    } catch (IOException e) {
      return Stream.empty();
    }
  }

  /** What a guest's kernel is for. One that cannot be read counts as riscv64, and fails to load. */
  public static Architecture architectureOf(GuestFiles files) {
    if (files.kernel() == null || !Files.isRegularFile(files.kernel())) {
      return Architecture.RISCV64;
    }
    try (InputStream kernel = Files.newInputStream(files.kernel())) {
      boolean isAmd64 =
          Amd64Images.recognizes(ByteBuffer.wrap(kernel.readNBytes(Amd64Images.SAMPLE_BYTES)));
      return isAmd64 ? Architecture.AMD64 : Architecture.RISCV64;
    } catch (IOException e) {
      return Architecture.RISCV64;
    }
  }

  /** Reads the files of a guest for a machine. */
  public static GuestImage load(GuestFiles files, MachineConfig config) {
    if (config.architecture() == Architecture.AMD64 && files.kernel() == null) {
      throw VmftException.badInput("an amd64 machine needs a kernel; add --kernel FILE");
    }
    try {
      return switch (config.architecture()) {
        case RISCV64 -> RiscvImages.load(files, config.imageRange());
        case AMD64 -> Amd64Images.load(files, config.imageRange());
      };
    } catch (BadImageException e) {
      throw new VmftException(Failure.BAD_INPUT, e.getMessage(), e);
    }
  }

  /** Opens the disk image of an existing machine; see {@link DiskFile#reopen}. */
  public static DiskFile reopenDisk(Path path) {
    try {
      return DiskFile.reopen(path);
    } catch (BadImageException e) {
      throw new VmftException(Failure.BAD_INPUT, e.getMessage(), e);
    }
  }

  /** Opens a disk image that never changes. */
  public static DiskFile openDisk(Path path) {
    try {
      return DiskFile.open(path);
    } catch (BadImageException e) {
      throw new VmftException(Failure.BAD_INPUT, e.getMessage(), e);
    }
  }
}
