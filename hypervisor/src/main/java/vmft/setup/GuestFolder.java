package vmft.setup;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import vmft.core.Spelling;
import vmft.core.TextFile;
import vmft.core.VmftException;
import vmft.image.GuestFiles;

/**
 * A folder with a {@code guest.properties}. The file names the guest's parts and how to start it:
 * {@code kernel}, {@code initrd}, {@code bios}, {@code dtb}, {@code append}, {@code memory-mib},
 * {@code container-disk}, and {@code disk}, an image that the guest changes. Paths are relative to
 * the folder. Other names belong to services, demos and tests.
 *
 * @param append boot arguments, or null
 * @param memoryMiB size of RAM, or null
 */
public record GuestFolder(GuestFiles files, String append, Integer memoryMiB) {
  private static final String PROPERTIES = "guest.properties";

  private static final Set<String> NAMES =
      Set.of(
          "kernel",
          "initrd",
          "bios",
          "dtb",
          "append",
          "memory-mib",
          "disk",
          GuestFiles.CONTAINER_DISK);

  /**
   * The length of the shortest name that counts as mistyped. Shorter ones resemble too many others.
   */
  private static final int SHORTEST_MISTAKE = 5;

  public static boolean isOne(Path path) {
    return Files.isRegularFile(path.resolve(PROPERTIES));
  }

  public static GuestFolder read(Path folder) {
    Path file = folder.resolve(PROPERTIES);
    Properties properties = load(file);
    properties.stringPropertyNames().forEach(name -> requireNoMistake(file, name));
    return new GuestFolder(
        files(file, properties), properties.getProperty("append"), memory(file, properties));
  }

  /**
   * Refuses less memory than the guest asks for, if Linux cannot unpack its initrd there. It would
   * boot with some of the files, or panic. An uncompressed initrd stays in memory while it is
   * unpacked, and a tmpfs may fill only half of the rest.
   */
  public void requireRoomForInitrd(int givenMiB, String bootArguments) {
    Path initrd = files.initrd();
    if (memoryMiB == null || initrd == null || !initrd.toString().endsWith(".cpio")) {
      return;
    }
    long initrdMiB = initrd.toFile().length() >> 20;
    boolean hasRamfs = bootArguments.matches("(.* )?(root=|rootfstype=ramfs).*");
    if (givenMiB < Math.min(memoryMiB, (hasRamfs ? 2 : 3) * initrdMiB)) {
      throw VmftException.badInput(
          "--memory %d is too little to unpack the guest's %d MiB of files; give it %d, or leave the option out",
          givenMiB, initrdMiB, memoryMiB);
    }
  }

  private static GuestFiles files(Path file, Properties properties) {
    try {
      return new GuestFiles(
              path(properties.getProperty("kernel")),
              path(properties.getProperty("initrd")),
              properties.getProperty("bios"),
              path(properties.getProperty("dtb")),
              path(properties.getProperty("disk")),
              null,
              null,
              path(properties.getProperty(GuestFiles.CONTAINER_DISK)))
          .map(file::resolveSibling);
    } catch (InvalidPathException e) {
      throw bad(file, "expected paths of files: " + e.getReason());
    }
  }

  /** Demos and tests have names of their own, but a wrong one must not change the machine. */
  private static void requireNoMistake(Path file, String name) {
    String meant =
        name.startsWith("memory") ? " Did you mean memory-mib?" : Spelling.didYouMean(name, NAMES);
    if (!NAMES.contains(name) && name.length() >= SHORTEST_MISTAKE && !meant.isEmpty()) {
      throw bad(file, "unknown name '" + name + "'." + meant);
    }
  }

  private static Path path(String text) {
    return text == null ? null : Path.of(text);
  }

  private static Integer memory(Path file, Properties properties) {
    String text = properties.getProperty("memory-mib");
    try {
      return text == null ? null : MemorySize.parseMiB(text);
    } catch (IllegalArgumentException e) {
      throw bad(file, "memory-mib: " + e.getMessage());
    }
  }

  private static VmftException bad(Path file, String problem) {
    return VmftException.badInput(file + ": " + problem);
  }

  /** The kernel arguments {@code vmft.NAME} and the optional devices that a folder's guest uses. */
  public static Set<String> understood(Path folder) {
    return Set.copyOf(List.of(property(folder, "understands").orElse("").split(",", -1)));
  }

  /** One of the other names; empty if it has no value. */
  public static Optional<String> property(Path folder, String name) {
    return Optional.ofNullable(load(folder.resolve(PROPERTIES)).getProperty(name))
        .filter(it -> !it.isEmpty());
  }

  private static Properties load(Path file) {
    Properties properties = new Properties();
    try {
      properties.load(new StringReader(TextFile.read(file)));
    } catch (IOException | IllegalArgumentException e) {
      throw bad(file, "expected lines of name=value: " + e.getMessage());
    }
    Properties stripped = new Properties();
    properties.forEach((name, value) -> stripped.put(strip(name), strip(value)));
    return stripped;
  }

  /** Blanks at the end of a line are invisible, and text from a web page has no-break spaces. */
  private static String strip(Object text) {
    return text.toString().replaceAll("^\\h+|(?<!\\h)\\h+$", "");
  }
}
