package org.outboxconnect.monitor.internal.config;

import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Selects the slots of a server that the monitor shows. A slot that is listed in {@code expected}
 * is always shown. Any other slot is shown if a pattern in {@code include} matches its whole name,
 * and no pattern in {@code exclude} does.
 *
 * @param include patterns in which {@code *} stands for any characters
 * @param exclude patterns of the same form
 * @param expected names of slots that must be there
 */
public record SlotSelection(List<String> include, List<String> exclude, Set<String> expected) {

  /** Copies the collections. */
  public SlotSelection {
    include = List.copyOf(include);
    exclude = List.copyOf(exclude);
    expected = Set.copyOf(expected);
  }

  /** Tells whether to show the slot of this name. */
  public boolean selects(String slot) {
    return expected.contains(slot) || (matches(include, slot) && !matches(exclude, slot));
  }

  private static boolean matches(List<String> patterns, String slot) {
    return patterns.stream().anyMatch(pattern -> matches(pattern, slot));
  }

  private static boolean matches(String pattern, String slot) {
    return slot.matches(
        Stream.of(pattern.split("\\*", -1)).map(Pattern::quote).collect(Collectors.joining(".*")));
  }
}
