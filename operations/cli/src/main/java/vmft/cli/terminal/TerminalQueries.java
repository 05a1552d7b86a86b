package vmft.cli.terminal;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayOutputStream;
import java.util.regex.Pattern;

/**
 * Removes questions to the terminal from a guest's output. Shells ask for the cursor position
 * ({@code ESC[6n}) at each prompt, and the terminal types its answer. If that input does not go to
 * the guest, it ends up in the next command line of the user's own shell.
 */
public final class TerminalQueries {
  private static final int STDOUT = 1;
  private static final int ENQUIRY = 5;
  private static final int ESCAPE = 27;

  /** Longer sequences, such as window titles, pass unchecked. */
  private static final int MAX_SEQUENCE_BYTES = 256;

  private static final Pattern COMPLETE =
      Pattern.compile(
          "\\x1b(\\[[^@-~]*[@-~]" // control sequence
              + "|[]PX^_].*(\\x07|\\x1b\\\\)" // control string
              + "|[ -/]*[^ -/\\[\\]PX^_])", // anything else
          Pattern.DOTALL);

  private static final Pattern QUERY =
      Pattern.compile(
          "\\x1b(\\[[^@-~]*[cnx]" // device attributes, status, parameters
              + "|\\[(1[1-9]|2[01])[^@-~]*t" // window size and position
              + "|\\[[^@-~]*\\$p|\\[>[^@-~]*q|\\[\\?u" // modes, version, keyboard
              + "|Z"
              + "|\\].*;\\?.*" // colours, clipboard
              + "|P[$+]q.*)", // settings, capabilities
          Pattern.DOTALL);

  /** An escape sequence whose end has not been seen yet. */
  private final ByteArrayOutputStream sequence = new ByteArrayOutputStream();

  /**
   * Returns a filter, or null unless stdout is a terminal. Files and pipes get the guest's output
   * unchanged.
   */
  public static TerminalQueries filterForStdout() {
    return Terminal.isTerminal(STDOUT) ? new TerminalQueries() : null;
  }

  /** The output without queries. Holds back an incomplete escape sequence until the next call. */
  public byte[] removeFrom(byte[] output) {
    ByteArrayOutputStream filtered = new ByteArrayOutputStream(output.length);
    for (byte b : output) {
      if (sequence.size() > 0) {
        continueSequence(b, filtered);
      } else if (b == ESCAPE) {
        sequence.write(b);
      } else if (b != ENQUIRY) {
        filtered.write(b);
      }
    }
    return filtered.toByteArray();
  }

  private void continueSequence(byte b, ByteArrayOutputStream filtered) {
    String before = sequence.toString(ISO_8859_1);
    if (b == ESCAPE && !before.matches("(?s)\\x1b[]PX^_].*")) { // starts a new sequence
      filtered.writeBytes(sequence.toByteArray());
      sequence.reset();
    }
    sequence.write(b);
    String text = sequence.toString(ISO_8859_1);
    boolean complete = COMPLETE.matcher(text).matches();
    if (complete || text.length() == MAX_SEQUENCE_BYTES) {
      if (!complete || !QUERY.matcher(text).matches()) {
        filtered.writeBytes(sequence.toByteArray());
      }
      sequence.reset();
    }
  }
}
