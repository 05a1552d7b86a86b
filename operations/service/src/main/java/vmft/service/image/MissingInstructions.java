package vmft.service.image;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;

/**
 * Finds out whether an image for riscv64 needs instructions that the machine lacks. Its manifest
 * does not tell, but compilers write their instruction set into each ELF file.
 */
final class MissingInstructions {
  /** Extensions that compilers use by themselves, and that no {@code --cpu} has. */
  private static final Pattern MISSING =
      Pattern.compile("_(v|zve\\d\\d[xfd]|zfh|zfbfmin|zacas|zabha|x[a-z]{1,20})\\d+p\\d");

  // The layout of ELF files with 64 bits.
  private static final int MAGIC = 0x464c457f;
  private static final int HEADER_BYTES = 64;
  private static final int MACHINE_AT = 18;
  private static final int RISCV = 243;
  private static final int SEGMENT_COUNT_AT = 56;
  private static final int SEGMENT_BYTES = 56;
  private static final int OFFSET_IN_SEGMENT = 8;
  private static final int SIZE_IN_SEGMENT = 32;
  private static final int PT_RISCV_ATTRIBUTES = 0x70000003;

  /** The size limit of the table of segments, and of the attributes. */
  private static final int MAX_BYTES = 4096;

  private MissingInstructions() {}

  /**
   * The image's command decides, or else most of its programs. A few others prove nothing: a
   * library may have code that it uses only after asking the processor.
   *
   * @return words for the operator
   */
  static Optional<String> of(List<Layer> layers, Image.Config config) {
    Optional<String> command =
        Stream.concat(config.entrypoint().stream(), config.command().stream())
            .findFirst()
            .map(MissingInstructions::fileName);
    Optional<String> ofCommand = Optional.empty();
    Optional<String> ofAny = Optional.empty();
    int lead = 0;
    for (Layer layer : layers) {
      try (HostileTar tar = HostileTar.open(layer.file(), bytes -> {})) {
        for (TarArchiveEntry entry = tar.next(); entry != null; entry = tar.next()) {
          Optional<String> attributes = attributes(tar.content(), entry.getRealSize());
          if (attributes.isPresent()) {
            Optional<String> missing = missingIn(attributes.get());
            lead += missing.isPresent() ? 1 : -1;
            ofAny = ofAny.isPresent() ? ofAny : missing;
            if (command.equals(Optional.of(fileName(entry.getName())))) {
              ofCommand = missing;
            }
          }
        }
      } catch (IOException e) {
        return Optional.empty(); // packing refuses this layer, and says why
      }
    }
    return lead > 0 ? ofAny : ofCommand;
  }

  private static String fileName(String path) {
    return path.substring(path.lastIndexOf('/') + 1);
  }

  private static Optional<String> missingIn(String attributes) {
    Matcher extension = MISSING.matcher(attributes);
    if (!extension.find()) {
      return Optional.empty();
    }
    return Optional.of(
        extension.group(1).matches("z?v.*")
            ? "vector instructions (RVA23)"
            : "the extension " + extension.group(1));
  }

  /** Linkers put the table of segments right after the header. */
  private static Optional<String> attributes(InputStream content, long size) throws IOException {
    InputStream file = new BufferedInputStream(content, MAX_BYTES);
    file.mark(MAX_BYTES + 1);
    ByteBuffer start = ByteBuffer.wrap(file.readNBytes(MAX_BYTES)).order(ByteOrder.LITTLE_ENDIAN);
    if (start.limit() < HEADER_BYTES
        || start.getInt(0) != MAGIC
        || start.getShort(MACHINE_AT) != RISCV) {
      return Optional.empty();
    }
    int end =
        Math.min(start.limit(), HEADER_BYTES + start.getShort(SEGMENT_COUNT_AT) * SEGMENT_BYTES);
    for (int at = HEADER_BYTES; at + SEGMENT_BYTES <= end; at += SEGMENT_BYTES) {
      long offset = start.getLong(at + OFFSET_IN_SEGMENT);
      long bytes = Math.min(start.getLong(at + SIZE_IN_SEGMENT), MAX_BYTES);
      if (start.getInt(at) == PT_RISCV_ATTRIBUTES && 0 < offset && offset < size && bytes > 0) {
        file.reset();
        file.skipNBytes(offset);
        return Optional.of(new String(file.readNBytes((int) bytes), ISO_8859_1));
      }
    }
    return Optional.empty();
  }
}
