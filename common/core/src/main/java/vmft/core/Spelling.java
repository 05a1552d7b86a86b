package vmft.core;

import java.util.Collection;
import java.util.Comparator;
import java.util.Locale;

/** Suggestions for mistyped names. */
public final class Spelling {
  private Spelling() {}

  /** Returns a number with its noun, such as "1 output" and "1,024 outputs". */
  public static String counted(long number, String noun) {
    return String.format(Locale.ROOT, "%,d %s%s", number, noun, number == 1 ? "" : "s");
  }

  /** Suggests the name that was probably meant; empty if none is similar. */
  public static String didYouMean(String typed, Collection<String> names) {
    return names.stream()
        .min(Comparator.comparingInt(name -> distance(typed, name)))
        .filter(
            name -> !typed.matches("-.") || name.equalsIgnoreCase(typed)) // all letters are similar
        .filter(name -> distance(typed, name) <= 1 + typed.length() / 4)
        .map(name -> " Did you mean %s?".formatted(name))
        .orElse("");
  }

  /** The Levenshtein distance: how many letters to insert, delete or replace. */
  private static int distance(String a, String b) {
    int[] row = new int[b.length() + 1];
    for (int j = 0; j <= b.length(); j++) {
      row[j] = j;
    }
    for (int i = 1; i <= a.length(); i++) {
      int diagonal = row[0];
      row[0] = i;
      for (int j = 1; j <= b.length(); j++) {
        int replaced = diagonal + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
        diagonal = row[j];
        row[j] = Math.min(replaced, 1 + Math.min(row[j], row[j - 1]));
      }
    }
    return row[b.length()];
  }
}
