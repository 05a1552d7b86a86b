package vmft.core;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Files that people type, whatever their editor has made of them. */
public final class TextFile {
  private static final int MAX_BYTES = 1 << 20;

  private TextFile() {}

  /**
   * Returns the text without a byte order mark, and with LF at the ends of lines.
   *
   * @throws VmftException if the file is missing, too large or no text
   */
  public static String read(Path file) {
    try (InputStream content = Files.newInputStream(file)) {
      return read(file.toString(), content);
    } catch (IOException e) {
      throw VmftException.badInput("cannot read %s: %s", file, FileProblem.of(e));
    }
  }

  /**
   * The same for a file in an archive.
   *
   * @param file its name, for messages
   */
  public static String read(String file, InputStream content) throws IOException {
    byte[] bytes = content.readNBytes(MAX_BYTES + 1);
    if (bytes.length > MAX_BYTES) {
      throw VmftException.badInput(
          "%s: expected at most %d MiB, found more", file, MAX_BYTES >> 20);
    }
    boolean wide = bytes.length > 1 && (bytes[0] & bytes[1] & 0xfe) == 0xfe;
    try {
      String text =
          (wide ? StandardCharsets.UTF_16 : UTF_8)
              .newDecoder()
              .decode(ByteBuffer.wrap(bytes))
              .toString();
      if (text.indexOf(0) < 0) {
        return text.replaceFirst("^\\uFEFF", "").replaceAll("\r\n?", "\n");
      }
    } catch (CharacterCodingException e) {
      // refused below
    }
    throw VmftException.badInput("%s: expected text in UTF-8; save it in that encoding", file);
  }
}
