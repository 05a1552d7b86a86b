package vmft.library;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

/** The end of what a guest has printed. */
final class Console {
  /**
   * The most bytes that are kept, because a guest can print without end. That is far more than a
   * boot prints.
   */
  private static final int KEPT_BYTES = 4 << 20;

  private static final int SHOWN_BYTES = 1000;

  /** One character for each byte, because an output may end within a UTF-8 sequence. */
  private final StringBuilder bytes = new StringBuilder();

  private long dropped;

  void add(byte[] output) {
    bytes.append(new String(output, ISO_8859_1));
    if (bytes.length() > 2 * KEPT_BYTES) {
      dropped += bytes.length() - KEPT_BYTES;
      bytes.delete(0, bytes.length() - KEPT_BYTES);
    }
  }

  /** Number of bytes since the start. Positions count the same way. */
  long end() {
    return dropped + bytes.length();
  }

  private int index(long position) {
    return (int) Math.max(0, position - dropped);
  }

  /** Finds a text in the output as that grows. */
  final class Search {
    private final String wanted;
    private long from;

    Search(String text, long from) {
      this.wanted = new String(text.getBytes(UTF_8), ISO_8859_1);
      this.from = from;
    }

    /** The position after the first match; negative if there is none yet. */
    long matchEnd() {
      int found = bytes.indexOf(wanted, index(from));
      if (found < 0) {
        from = Math.max(from, end() - wanted.length() + 1);
        return -1;
      }
      return dropped + found + wanted.length();
    }
  }

  String text(long from, long to) {
    return new String(bytes.substring(index(from), index(to)).getBytes(ISO_8859_1), UTF_8);
  }

  String text() {
    return text(0, end());
  }

  /**
   * Returns the guest's last output for the end of a message, without characters that would control
   * a terminal.
   */
  String lastLines() {
    String last = text(end() - SHOWN_BYTES, end()).replaceAll("[\\p{Cc}&&[^\\n\\t]]", "");
    return last.isEmpty() ? "It has printed nothing." : "Its last output:\n" + last.stripTrailing();
  }
}
