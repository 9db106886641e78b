package org.outboxconnect.contract.internal;

import java.util.Collection;
import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;

/** Suggests what a misspelt name may mean. */
public final class Nearest {
  private static final int MAX_LETTERS = 100;

  private Nearest() {}

  /** Returns the most similar known name, provided that at most a third of its letters differ. */
  public static Optional<String> to(String name, Collection<String> known) {
    return to(name, known, 3);
  }

  /**
   * Returns the most similar known name, provided that at most one in {@code lettersPerEdit} of its
   * letters differs.
   */
  public static Optional<String> to(String name, Collection<String> known, int lettersPerEdit) {
    ToIntFunction<String> edits = candidate -> distance(letters(name), letters(candidate));
    return known.stream()
        .filter(candidate -> edits.applyAsInt(candidate) <= candidate.length() / lettersPerEdit)
        .min(Comparator.comparingInt(edits));
  }

  /**
   * Returns a hint that suggests the most similar known name. If no known name is similar enough,
   * the hint lists all of them.
   */
  public static String hint(String name, Collection<String> known) {
    return to(name, known)
        .map("did you mean %s?"::formatted)
        .orElse("use one of: " + String.join(", ", known));
  }

  /**
   * Reduces a name to lowercase letters, digits and brackets, so that {@code pollInterval} and
   * {@code poll_interval} equal {@code poll-interval}.
   */
  private static String letters(String name) {
    String lower = name.toLowerCase(Locale.ROOT).replaceAll("[^\\p{Alnum}\\[\\]]", "");
    return lower.substring(0, Math.min(MAX_LETTERS, lower.length()));
  }

  /** The Levenshtein distance: how many letters to insert, delete or replace. */
  public static int distance(String from, String to) {
    int[] row = IntStream.rangeClosed(0, to.length()).toArray();
    for (int i = 1; i <= from.length(); i++) {
      int diagonal = row[0];
      row[0] = i;
      for (int j = 1; j <= to.length(); j++) {
        int replaced = diagonal + (from.charAt(i - 1) == to.charAt(j - 1) ? 0 : 1);
        diagonal = row[j];
        row[j] = Math.min(replaced, 1 + Math.min(row[j], row[j - 1]));
      }
    }
    return row[to.length()];
  }
}
