package org.outboxconnect.contract.internal;

import org.jspecify.annotations.Nullable;

/** The rule for required strings. As in the table's constraints, only ASCII whitespace is blank. */
public final class Blank {

  private Blank() {}

  /** What is wrong with the value, to be read after its name; null if it is valid. */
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
