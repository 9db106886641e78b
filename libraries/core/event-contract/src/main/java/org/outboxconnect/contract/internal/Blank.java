package org.outboxconnect.contract.internal;

import org.jspecify.annotations.Nullable;

/**
 * Checks that a required string is neither null nor blank. A string is blank if it is empty or
 * contains only ASCII whitespace, which is also the rule in the outbox table's constraints.
 */
public final class Blank {

  private Blank() {}

  /**
   * Returns what is wrong with the value, as words such as "is blank" that follow the value's name
   * in a message. Returns null if the value is valid.
   */
  public static @Nullable String faultOf(@Nullable String text) {
    if (text == null) {
      return "is NULL";
    }
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c != ' ' && (c < '\t' || c > '\r')) {
        return null;
      }
    }
    return "is blank";
  }
}
