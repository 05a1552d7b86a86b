package vmft.cli.disk;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarFile;
import vmft.core.FileProblem;
import vmft.core.TextFile;
import vmft.core.VmftException;

/**
 * The file that describes a virtual machine, and the files of its disks. Whatever it says, only
 * files in its own folder or archive are opened.
 *
 * @param archived the files of an OVA; none for other descriptions
 */
record DescriptionFile(Path path, VmDescription machine, List<TarArchiveEntry> archived) {
  private static final Pattern NAME = Pattern.compile("(?i).*\\.(conf|xml|ovf|ova)");

  private static final Pattern CONTENT =
      Pattern.compile("(?m)^(scsi|sata|ide|virtio)\\d+: |<(domain|(\\w+:)?Envelope)[\\s>]");

  private static final int SAMPLE_BYTES = 1 << 14;

  /** What a copy of a disk may have behind the name that it had. */
  private static final List<String> ENDINGS = List.of(".qcow2", ".raw", ".img", ".vmdk", ".iso");

  static boolean isOne(Path path) {
    if (!Files.isRegularFile(path)) {
      return false;
    }
    try (InputStream in = Files.newInputStream(path)) {
      String start = new String(in.readNBytes(SAMPLE_BYTES), ISO_8859_1);
      return NAME.matcher(path.toString()).matches()
          || (start.indexOf(0) < 0 && CONTENT.matcher(start).find());
    } catch (IOException e) {
      return NAME.matcher(path.toString()).matches();
    }
  }

  /**
   * @throws VmftException with one line
   */
  static DescriptionFile read(Path path) {
    try {
      return path.toString().toLowerCase(Locale.ROOT).endsWith(".ova")
          ? readArchive(path)
          : new DescriptionFile(path, parse(TextFile.read(path)), List.of());
    } catch (IllegalArgumentException e) {
      throw refusal(path, e.getMessage());
    }
  }

  /**
   * @throws IllegalArgumentException with one line for the operator
   */
  static VmDescription parse(String text) {
    if (!text.stripLeading().startsWith("<")) {
      return ProxmoxConf.parse(text);
    }
    Xml root = Xml.parse(text.stripLeading());
    return switch (root.name()) {
      case "domain" -> LibvirtXml.parse(root);
      case "Envelope" -> Ovf.parse(root);
      default -> throw VmDescription.unexpected("XML", "libvirt's <domain> or an OVF", root.name());
    };
  }

  private static DescriptionFile readArchive(Path path) {
    try (TarFile tar = new TarFile(path)) {
      List<TarArchiveEntry> files =
          tar.getEntries().stream()
              .filter(it -> it.isFile() && !it.isLink() && !it.isSymbolicLink() && !it.isSparse())
              .toList();
      TarArchiveEntry ovf =
          files.stream()
              .filter(it -> nameOf(it.getName()).matches("(?i)[^.].*\\.ovf"))
              .findFirst()
              .orElseThrow(() -> new IOException("it has no .ovf file"));
      String text = TextFile.read(ovf.getName(), tar.getInputStream(ovf));
      return new DescriptionFile(path, parse(text), files);
    } catch (IOException e) {
      throw refusal(
          path,
          "expected a whole tar archive without compression, but %s; copy it again, or unpack it and name its .ovf"
              .formatted(FileProblem.of(e)));
    }
  }

  /**
   * Returns the last part of a path, or of a volume such as {@code local:100/vm-100-disk-0.raw}.
   */
  static String nameOf(String source) {
    return source.substring(Math.max(source.lastIndexOf('/'), source.lastIndexOf(':')) + 1);
  }

  /** Finds the file of a disk by its name; empty if none has that. */
  Optional<ForeignDisk> find(VmDescription.Disk disk) throws IOException {
    String name = nameOf(disk.source());
    if (!archived.isEmpty()) {
      for (TarArchiveEntry entry : archived) {
        if (nameOf(entry.getName()).equals(name)) {
          return Optional.of(ForeignDisk.inArchive(path, entry.getDataOffset(), entry.getSize()));
        }
      }
      return Optional.empty();
    }
    if (!name.matches("[^\\p{Cntrl}\\p{Cs}\ufffd]{1,240}")) {
      return Optional.empty();
    }
    Path folder = path.toAbsolutePath().getParent().toRealPath();
    String stem = name.replaceFirst("\\.(qcow2|raw|img|vmdk|iso)$", "");
    List<Path> found =
        Files.isRegularFile(folder.resolve(name))
            ? List.of(folder.resolve(name))
            : ENDINGS.stream()
                .map(it -> folder.resolve(stem + it))
                .filter(Files::isRegularFile)
                .toList();
    if (found.isEmpty()) {
      return Optional.empty();
    }
    Path file = found.getFirst();
    if (found.size() > 1 || !folder.equals(file.toRealPath().getParent())) {
      throw refusal(
          "%s; if that is the right file, add --disk-file %s=%s"
              .formatted(
                  found.size() > 1
                      ? "several files could be its disk %s, such as %s"
                          .formatted(disk.name(), file)
                      : "%s leads out of the folder".formatted(file),
                  disk.name(),
                  file));
    }
    return Optional.of(open(disk, file));
  }

  /** A file that has kept its name has also kept its format, whatever its guest has written. */
  static ForeignDisk open(VmDescription.Disk disk, Path file) throws IOException {
    ForeignDisk found = ForeignDisk.of(file);
    if (!disk.isRaw()
        || found.format().equals(ForeignDisk.RAW)
        || !file.getFileName().toString().equals(nameOf(disk.source()))) {
      return found;
    } else if (Files.size(file) != disk.statedBytes()) {
      throw found.refusal(
          "the description has it as raw, but it looks like %s; give its name the ending .%1$s or .raw"
              .formatted(found.format()));
    }
    return new ForeignDisk(file, ForeignDisk.RAW);
  }

  VmftException refusal(String reason) {
    return refusal(path, reason);
  }

  private static VmftException refusal(Path path, String reason) {
    return VmftException.badInput("%s: %s", path, printable(reason));
  }

  /** Returns a text of a description as it can be shown in a terminal. */
  static String printable(String text) {
    return text.replaceAll("[\\p{Cc}\\p{Cf}]", "?");
  }
}
