package vmft.service.compose;

import java.util.ArrayList;
import java.util.List;

/** Splits a command into arguments as Compose does: much like a shell, but it runs none. */
final class Words {
  private final List<String> words = new ArrayList<>();

  /** The present word, or null between two words. */
  private StringBuilder word;

  private Words() {}

  /**
   * @throws IllegalArgumentException with one line
   */
  static List<String> of(String command) {
    Words result = new Words();
    char quote = 0;
    int at = 0;
    while (at < command.length()) {
      char next = command.charAt(at++);
      if (next == '\\' && quote != '\'') {
        if (at == command.length()) {
          throw new IllegalArgumentException("expected a character after the last backslash");
        }
        char escaped = command.charAt(at++);
        result.word().append(escaped == 'n' ? '\n' : escaped == 't' ? '\t' : escaped);
      } else if (next == quote) {
        quote = 0;
      } else if (quote == 0 && (next == '"' || next == '\'')) {
        quote = next;
        var _ = result.word();
      } else if (quote == 0 && " \t\r\n".indexOf(next) >= 0) {
        result.endWord();
      } else if (quote == 0
          && ";&|<>`()".indexOf(next) >= 0) { // Compose would drop the rest, or fail
        throw new IllegalArgumentException(
            "no shell runs this command, so " + next + " would not work; write: sh -c '…'");
      } else {
        result.word().append(next);
      }
    }
    if (quote != 0) {
      throw new IllegalArgumentException("expected a closing " + quote);
    }
    result.endWord();
    return result.words;
  }

  private StringBuilder word() {
    word = word == null ? new StringBuilder() : word;
    return word;
  }

  private void endWord() {
    if (word != null) {
      words.add(word.toString());
    }
    word = null;
  }
}
