package vmft.core;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Tells raw disk images from containers such as qcow2, whose bytes are not those of the disk.
 *
 * <p>A guest may write anything to its disk, also the header of a container. An empty file beside
 * the image then records that the image is raw.
 */
public final class RawImage {
  /** Every signature lies within this many bytes from the start. */
  public static final int HEADER_BYTES = 512;

  private static final String MARK_SUFFIX = ".is-raw";
  private static final String CONVERT = "qemu-img convert -O raw %s NEW.img";

  /**
   * @param signature one character for each byte
   */
  private record Container(String name, int offset, String signature, boolean packed) {
    static Container disk(String format, int offset, String signature) {
      return new Container("a " + format + " image", offset, signature, false);
    }

    static Container archive(String program, String signature) {
      return new Container("packed with " + program, 0, signature, true);
    }
  }

  private static final List<Container> CONTAINERS =
      List.of(
          Container.disk("qcow2", 0, "QFI\373"),
          Container.disk("QED", 0, "QED\0"),
          Container.disk("VMDK", 0, "KDMV"),
          Container.disk("VMDK", 0, "COWD"),
          Container.disk("VMDK", 0, "# Disk DescriptorFile"),
          Container.disk("VHDX", 0, "vhdxfile"),
          Container.disk("VHD", 0, "conectix"),
          Container.disk("VDI", 64, "\177\020\332\276"),
          Container.disk("Parallels", 0, "WithoutFreeSpace"),
          Container.disk("Parallels", 0, "WithouFreSpacExt"),
          Container.archive("gzip", "\037\213\010"),
          Container.archive("xz", "\3757zXZ\0"),
          Container.archive("zstd", "\050\265\057\375"),
          Container.archive("bzip2", "BZh"),
          Container.archive("lz4", "\004\042\115\030"),
          Container.archive("zip", "PK\003\004"),
          Container.archive("7z", "7z\274\257\047\034"));

  private RawImage() {}

  /**
   * Says in one line why a file is no raw image, and what to do; empty if it is one.
   *
   * @param channel of the file. Closing a second one would drop this process's locks on it
   */
  public static Optional<String> objection(Path file, FileChannel channel) throws IOException {
    Optional<Container> found = containerOf(header(channel));
    if (found.isEmpty() || Files.exists(markOf(file))) {
      return Optional.empty();
    }
    String remedy =
        found.get().packed()
            ? "unpack it, and if the result is not raw: " + CONVERT.formatted("RESULT")
            : "convert it: " + CONVERT.formatted(file);
    return Optional.of(
        "expected a raw image, but the file is %s; %s (if these are the disk's own bytes: touch %s)"
            .formatted(found.get().name(), remedy, markOf(file)));
  }

  /**
   * Keeps a raw image usable if a write is about to make it look like a container. The mark is
   * durable before the header can be.
   *
   * @param offset of the write, below {@link #HEADER_BYTES}
   * @param data its position stays as it is
   */
  public static void beforeWrite(Path file, FileChannel channel, int offset, ByteBuffer data)
      throws IOException {
    ByteBuffer header = header(channel);
    header.put(offset, data, data.position(), Math.min(data.remaining(), HEADER_BYTES - offset));
    if (containerOf(header).isPresent() && !Files.exists(markOf(file))) {
      DurableFile.replace(markOf(file), new byte[0]);
    }
  }

  /**
   * Renames an image durably, together with its mark.
   *
   * @param to no symbolic link
   */
  public static void rename(Path from, Path to) throws IOException {
    Path mark = markOf(from);
    if (Files.exists(mark)) {
      DurableFile.replace(to.resolveSibling(to.getFileName() + MARK_SUFFIX), new byte[0]);
    }
    DurableFile.rename(from, to);
    Files.deleteIfExists(mark);
  }

  private static Optional<Container> containerOf(ByteBuffer header) {
    String text = StandardCharsets.ISO_8859_1.decode(header.clear()).toString();
    return CONTAINERS.stream().filter(it -> text.startsWith(it.signature, it.offset)).findFirst();
  }

  /** The start of a file; zeros after the end of a shorter one. */
  private static ByteBuffer header(FileChannel channel) throws IOException {
    ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
    int count = 0;
    while (count >= 0 && header.hasRemaining()) {
      count = channel.read(header, header.position());
    }
    return header;
  }

  /**
   * Returns the path of an image's mark, which is the same for every symbolic link to the image.
   */
  private static Path markOf(Path file) throws IOException {
    Path real = file.toRealPath();
    return real.resolveSibling(real.getFileName() + MARK_SUFFIX);
  }
}
