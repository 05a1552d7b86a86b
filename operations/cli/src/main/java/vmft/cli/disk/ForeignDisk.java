package vmft.cli.disk;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import vmft.core.VmftException;
import vmft.device.disk.DiskConfig;
import vmft.device.disk.Drive;
import vmft.image.ElfFile;
import vmft.image.GuestFiles;
import vmft.machine.Architecture;
import vmft.setup.Guests;

/**
 * One file of a disk that another program has made. Such a file can name further files, even
 * network addresses, and qemu-img opens some of them before it reports them. So this class reads
 * those names first.
 *
 * @param format as qemu-img calls it
 * @param slice where it lies in the file, if that is an archive
 */
record ForeignDisk(Path file, String format, Optional<Drive.Range> slice) {
  static final String RAW = "raw";
  static final List<String> FORMATS = List.of(RAW, "qcow2", "vmdk", "vhdx");

  /** All signatures lie within so many bytes. */
  private static final int SAMPLE_BYTES = 0x1_0100;

  private static final String SPARSE_VMDK = "KDMV";

  /** The formats of files, by their first bytes. The last two are named only to refuse them. */
  private static final Map<String, String> CONTAINERS =
      Map.of(
          "QFI\373",
          "qcow2",
          SPARSE_VMDK,
          "vmdk",
          "# Disk DescriptorFile",
          "vmdk",
          "vhdxfile",
          "vhdx",
          "conectix",
          "vpc",
          "<<< ",
          "vdi");

  /** The signatures of a partition table, XFS, ext4, Btrfs, LVM and ISO 9660, by their offsets. */
  private static final Map<Integer, String> CONTENTS =
      Map.of(
          510,
          "\125\252",
          0,
          "XFSB",
          1080,
          "\123\357",
          0x1_0040,
          "_BHRfS_M",
          512,
          "LABELONE",
          0x8001,
          "CD001");

  /** The first bytes of gzip, xz, zstd and bzip2. */
  private static final List<String> COMPRESSED =
      List.of("\037\213\010", "\3757zXZ", "\050\265\057\375", "BZh9");

  private static final Pattern NAME =
      Pattern.compile(
          "(?i).*\\.(qcow2|vmdk|vhdx?|vdi|raw|iso)(\\.(gz|xz|zst|bz2))?|.*\\.vma(\\.(gz|zst|lzo))?");

  /** No kernel is so large, and no disk with a system so small. */
  private static final long ONLY_DISKS_BYTES = 256 << 20;

  /** The smallest disk whose two bytes of signature count. A kernel may have them by chance. */
  private static final long MIN_BYTES = 1 << 20;

  /** QEMU's limit for the text that lists a VMDK's files. */
  private static final int MAX_DESCRIPTOR_BYTES = 1 << 20;

  /** More than what QEMU takes for the name of such a file. */
  private static final Pattern EXTENT = Pattern.compile("(?:FLAT|SPARSE|VMFS)\\s*\"([^\"]*)");

  /** A file with plain data: its sectors, its name, and the first of them in it. */
  private static final Pattern FLAT_EXTENT =
      Pattern.compile("(\\d{1,15})\\s+(?:FLAT|VMFS)\\s*\"([^\"]*)\"[ \\t]*(\\d{0,15})");

  // Fields of a qcow2 header
  private static final int VERSION = 4;
  private static final int ENCRYPTION = 32;
  private static final int INCOMPATIBLE_FEATURES = 72;
  private static final int EXTERNAL_DATA_FILE = 1 << 2;

  /** The field of a sparse VMDK's header that is 0 if the file only lists others. */
  private static final int CAPACITY = 12;

  // Further fields of that header, and its flag for compressed grains
  private static final int VMDK_FLAGS = 8;
  private static final int GRAIN_SECTORS = 20;
  private static final int OVERHEAD_SECTORS = 64;
  private static final int COMPRESSED_GRAINS = 1 << 16;

  ForeignDisk(Path file, String format) {
    this(file, format, Optional.empty());
  }

  /** Whether a guest is a disk, and not a kernel. */
  static boolean isOne(Path path) {
    try {
      if (!Files.isRegularFile(path)) {
        return isBlockDevice(path);
      }
      String start = start(path, SAMPLE_BYTES);
      ByteBuffer bytes = ISO_8859_1.encode(start);
      if (ElfFile.isElf(bytes)
          || Guests.architectureOf(new GuestFiles(path, null, null, null, null, null))
              == Architecture.AMD64
          || start.startsWith("RSC\5", 56)) {
        return false;
      }
      long size = Files.size(path);
      return !formatOf(start).equals(RAW)
          || NAME.matcher(path.toString()).matches()
          || size >= ONLY_DISKS_BYTES
          || (size >= MIN_BYTES
              && CONTENTS.entrySet().stream()
                  .anyMatch(it -> start.startsWith(it.getValue(), it.getKey())));
    } catch (IOException e) {
      return NAME.matcher(path.toString()).matches();
    }
  }

  private static boolean isBlockDevice(Path path) throws IOException {
    int typeBits = 0xf000;
    int blockDevice = 0x6000;
    return Files.exists(path)
        && ((int) Files.getAttribute(path, "unix:mode") & typeBits) == blockDevice;
  }

  /** A guest can write any header to its disk. So a device, or a file that is named raw, is raw. */
  static ForeignDisk of(Path file) throws IOException {
    return new ForeignDisk(file, isCertainlyRaw(file) ? RAW : formatOf(start(file, SAMPLE_BYTES)));
  }

  private static boolean isCertainlyRaw(Path file) {
    return !Files.isRegularFile(file) || file.toString().toLowerCase(Locale.ROOT).endsWith(".raw");
  }

  static ForeignDisk inArchive(Path archive, long offset, long bytes) throws IOException {
    String format = formatOf(start(archive, offset, (int) Math.min(bytes, SAMPLE_BYTES)));
    return new ForeignDisk(archive, format, Optional.of(new Drive.Range(offset, bytes)));
  }

  private static String formatOf(String start) {
    return CONTAINERS.entrySet().stream()
        .filter(it -> start.startsWith(it.getKey()))
        .map(Map.Entry::getValue)
        .findAny()
        .orElse(RAW);
  }

  private static String start(Path file, int bytes) throws IOException {
    return start(file, 0, bytes);
  }

  private static String start(Path file, long offset, int bytes) throws IOException {
    try (SeekableByteChannel channel = Files.newByteChannel(file)) {
      InputStream in = Channels.newInputStream(channel.position(offset));
      return new String(in.readNBytes(bytes), ISO_8859_1);
    }
  }

  /** Refuses a file that would make qemu-img open anything outside its folder. */
  void requireConfined() throws IOException {
    String start = start(file, slice.map(Drive.Range::start).orElse(0L), MAX_DESCRIPTOR_BYTES + 1);
    ByteBuffer header =
        ByteBuffer.allocate(SAMPLE_BYTES)
            .put(ISO_8859_1.encode(start).limit(Math.min(start.length(), SAMPLE_BYTES)));
    if (!FORMATS.contains(format)) {
      throw refusal(
          "expected raw, qcow2, VMDK or VHDX, found %s; convert it: qemu-img convert -O qcow2 %s NEW.qcow2"
              .formatted(format, file));
    } else if (format.equals(RAW)
        && !isCertainlyRaw(file)
        && COMPRESSED.stream().anyMatch(start::startsWith)) {
      throw refusal("it is compressed; unpack it");
    } else if (format.equals("qcow2") && header.getInt(ENCRYPTION) != 0) {
      throw refusal("it is encrypted; convert it to a plain image with qemu-img");
    } else if (format.equals("qcow2")
        && header.getInt(VERSION) > 2
        && (header.getLong(INCOMPATIBLE_FEATURES) & EXTERNAL_DATA_FILE) != 0) {
      throw refusal(
          "its data lies in another file; if you trust it, make one file of both with qemu-img convert");
    } else if (format.equals("vmdk") && start.startsWith(SPARSE_VMDK)) {
      requireOwnData(file, start);
      requireWholeGrains(file, start, slice.map(Drive.Range::bytes).orElse(Files.size(file)));
    } else if (format.equals("vmdk")) {
      requireUnpacked();
      if (start.length() > MAX_DESCRIPTOR_BYTES) {
        throw refusal("expected a VMDK's descriptor of at most 1 MiB, found a larger file");
      }
      for (MatchResult extent : EXTENT.matcher(start).results().toList()) {
        Path part = neighbour(new String(extent.group(1).getBytes(ISO_8859_1), UTF_8));
        String partStart = start(part, DiskConfig.SECTOR_BYTES);
        requireOwnData(part, partStart);
        requireWholeGrains(part, partStart, Files.size(part));
      }
      // QEMU would read zeros beyond the end of such a file.
      for (MatchResult extent : FLAT_EXTENT.matcher(start).results().toList()) {
        Path part = neighbour(new String(extent.group(2).getBytes(ISO_8859_1), UTF_8));
        long sectors = Long.parseLong(extent.group(1)) + Long.parseLong("0" + extent.group(3));
        if (Files.size(part) < sectors * DiskConfig.SECTOR_BYTES) {
          throw refusal("it is cut short in %s; copy that again".formatted(part.getFileName()));
        }
      }
    }
  }

  private void requireUnpacked() {
    if (slice.isPresent()) {
      throw refusal(
          "a disk in it has several files; unpack the archive with tar, and name its .ovf");
    }
  }

  private void requireOwnData(Path part, String start) {
    if (start.startsWith(SPARSE_VMDK)
        && start.chars().skip(CAPACITY).limit(Long.BYTES).allMatch(it -> it == 0)) {
      throw refusal(
          "%s has no data of its own; convert the disk with qemu-img if you trust it"
              .formatted(part.getFileName()));
    }
  }

  /**
   * Refuses a sparse VMDK that ends inside a grain. qemu-img's check misses that, and reads zeros.
   */
  private void requireWholeGrains(Path part, String start, long bytes) {
    if (!start.startsWith(SPARSE_VMDK) || start.length() < OVERHEAD_SECTORS + Long.BYTES) {
      return;
    }
    ByteBuffer header = ISO_8859_1.encode(start).order(ByteOrder.LITTLE_ENDIAN);
    long grain = header.getLong(GRAIN_SECTORS) * DiskConfig.SECTOR_BYTES;
    long data = bytes - header.getLong(OVERHEAD_SECTORS) * DiskConfig.SECTOR_BYTES;
    if ((header.getInt(VMDK_FLAGS) & COMPRESSED_GRAINS) == 0
        && grain > 0
        && data > 0
        && data % grain != 0) {
      throw refusal("it is cut short in %s; copy that again".formatted(part.getFileName()));
    }
  }

  /**
   * The backing file of this one. libvirt's snapshots name theirs by a path of the old computer, so
   * a file with the same name in this folder counts.
   */
  Path backingFile(String name) throws IOException {
    requireUnpacked();
    String last = name.substring(name.lastIndexOf('/') + 1);
    boolean isHere =
        last.matches("[^\\p{Cntrl}]+") && Files.isRegularFile(file.resolveSibling(last));
    return neighbour(isHere ? last : name);
  }

  /** A file that this one names. It must lie in the same folder, also after all links. */
  private Path neighbour(String name) throws IOException {
    String shown = name.replaceAll("\\p{Cntrl}", "?");
    Path folder = file.toAbsolutePath().getParent().toRealPath();
    Path named = name.matches("[^:\\p{Cntrl}\ufffd]{1,500}") ? folder.resolve(name) : folder;
    if (Files.notExists(named) && folder.equals(named.normalize().getParent())) {
      throw refusal(
          "it needs the file %s, which is missing; copy that to %s, too".formatted(shown, folder));
    }
    if (!Files.isRegularFile(named) || !folder.equals(named.toRealPath().getParent())) {
      throw refusal(
          "it needs %s, which is no file in its folder. If you trust it, make one file of both: qemu-img convert -O qcow2 %s NEW.qcow2"
              .formatted(shown.substring(0, Math.min(shown.length(), 200)), file));
    }
    return named.toRealPath();
  }

  VmftException refusal(String reason) {
    return VmftException.badInput("%s: %s", file, reason);
  }
}
