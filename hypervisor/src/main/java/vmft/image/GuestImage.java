package vmft.image;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import vmft.core.FileDigest;
import vmft.core.Sha256;
import vmft.engine.AddressRange;

/**
 * The initial content of RAM, and how the hart enters it.
 *
 * @param name as the user gave it, for messages
 * @param entry physical address of the first instruction
 * @param segments in loading order, all within RAM
 * @param sha256 digest of the file, or {@code part=digest} pairs if there are several. Replicas
 *     compare it when they pair
 * @param containerDisk see {@link GuestFiles#containerDisk}
 */
public record GuestImage(
    String name,
    long entry,
    List<Segment> segments,
    String sha256,
    Boot boot,
    Optional<DiskFile> containerDisk) {
  /** No guest, for a machine that is not switched on. */
  public static final GuestImage EMPTY = new GuestImage("none", 0, List.of(), "", Boot.SUPERVISOR);

  public GuestImage {
    segments = List.copyOf(segments);
  }

  public GuestImage(String name, long entry, List<Segment> segments, String sha256, Boot boot) {
    this(name, entry, segments, sha256, boot, Optional.empty());
  }

  /**
   * @param address physical
   * @param data the initialized part
   * @param memoryBytes total size; the rest after {@code data} is zero
   */
  public record Segment(long address, ByteBuffer data, long memoryBytes) {
    /** Exclusive. */
    public long end() {
      return address + memoryBytes;
    }
  }

  /**
   * How the hart enters the guest.
   *
   * @param supervisor whether the guest starts in supervisor mode, with the hypervisor as its
   *     firmware; otherwise it starts in machine mode
   * @param linux whether the kernel is a Linux {@code Image}
   * @param initrd location of the initial file system; empty if there is none
   * @param deviceTree the user's own flattened device tree; empty to generate one
   * @param firmwareInfo address of OpenSBI's {@code fw_dynamic_info}, passed in {@code a2}; 0 if
   *     the guest does not start with firmware
   */
  public record Boot(
      boolean supervisor,
      boolean linux,
      AddressRange initrd,
      ByteBuffer deviceTree,
      long firmwareInfo) {
    private static final ByteBuffer NO_TREE = ByteBuffer.allocate(0).asReadOnlyBuffer();

    public static final Boot MACHINE = new Boot(false, false, AddressRange.EMPTY, NO_TREE, 0);
    public static final Boot SUPERVISOR = new Boot(true, false, AddressRange.EMPTY, NO_TREE, 0);
    public static final Boot LINUX = new Boot(true, true, AddressRange.EMPTY, NO_TREE, 0);

    /** Whether the whole guest runs in machine mode, without any firmware below it. */
    public boolean isBare() {
      return !supervisor && firmwareInfo == 0;
    }
  }

  long lowestAddress() {
    return segments.stream().mapToLong(Segment::address).min().orElse(entry);
  }

  GuestImage startingAt(long address) {
    return new GuestImage(name, address, segments, sha256, boot, containerDisk);
  }

  /**
   * Reads an image that consists of one file.
   *
   * @param ram where segments may lie
   * @throws BadImageException if the file cannot be read, is no guest image or does not fit
   */
  public static GuestImage load(Path path, AddressRange ram) throws BadImageException {
    return parse(path.toString(), content(path, ram), ram);
  }

  /** Parses a Linux kernel, an ELF file or a flat binary. */
  public static GuestImage parse(String name, byte[] file, AddressRange ram)
      throws BadImageException {
    return parse(name, new Content(file), ram);
  }

  static GuestImage parse(String name, Content file, AddressRange ram) throws BadImageException {
    ByteBuffer bytes = file.bytes().asReadOnlyBuffer();
    if (ElfFile.isElf(bytes)) {
      return new ElfFile(name, bytes).load(ram, file.sha256());
    }
    if (LinuxKernel.isLinux(bytes)) {
      return new LinuxKernel(name, bytes).load(ram, file.sha256());
    }
    return FlatBinary.load(name, bytes, ram, file.sha256());
  }

  record Content(ByteBuffer bytes, String sha256) {
    Content(byte[] file) {
      this(ByteBuffer.wrap(file), Sha256.of(file));
    }
  }

  /**
   * For a large file. One that cannot change is mapped instead of read, because a machine that is
   * restored needs it only if its guest reboots.
   */
  static Content content(Path path, AddressRange ram) throws BadImageException {
    return read(
        path,
        ram,
        () -> {
          if (!FileDigest.isFrozen(path) || Files.size(path) > Integer.MAX_VALUE) {
            return new Content(Files.readAllBytes(path));
          }
          try (FileChannel file = FileChannel.open(path)) {
            return new Content(
                file.map(FileChannel.MapMode.READ_ONLY, 0, file.size()), FileDigest.of(path, file));
          }
        });
  }

  static byte[] read(Path path, AddressRange ram) throws BadImageException {
    return read(path, ram, () -> Files.readAllBytes(path));
  }

  @FunctionalInterface
  private interface Reading<T> {
    T read() throws IOException;
  }

  private static <T> T read(Path path, AddressRange ram, Reading<T> file) throws BadImageException {
    String name = path.toString();
    if (!Files.isRegularFile(path)) {
      String found = Files.exists(path) ? "a directory or device" : "none of this name";
      throw new BadImageException(name, "expected a file, found " + found);
    }
    try {
      long bytes = Files.size(path);
      if (bytes > ram.length()) { // checked first, because a huge file would exhaust the heap
        throw new BadImageException(
            name,
            String.format(
                "expected at most %d bytes to fit into memory, found %d; give the machine more"
                    + " memory or strip the image",
                ram.length(), bytes));
      }
      return file.read();
    } catch (IOException e) {
      String reason = e instanceof AccessDeniedException ? "no permission" : e.toString();
      throw new BadImageException(name, "expected a readable file, found: " + reason);
    }
  }
}
