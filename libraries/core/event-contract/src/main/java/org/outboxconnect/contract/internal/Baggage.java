package org.outboxconnect.contract.internal;

import java.util.regex.Pattern;

/**
 * Validates W3C Baggage. The writer uses this class to check the baggage that it takes from the
 * current trace context. The relay does not check baggage, and sends any value.
 */
public final class Baggage {

  private static final int MAX_BYTES = 8192;

  private static final String TOKEN = "[ \\t]*+[!#$%&'*+.^_`|~0-9A-Za-z-]++[ \\t]*+";
  private static final String VALUE = "=[ \\t]*+[!-~&&[^\",;\\\\]]*+[ \\t]*+";
  private static final Pattern ENTRY = Pattern.compile(TOKEN + VALUE);
  private static final Pattern PROPERTY = Pattern.compile(TOKEN + "(" + VALUE + ")?");

  private Baggage() {}

  /**
   * Whether the value is a well-formed list of baggage members, and has at most 8,192 bytes. The
   * W3C specification requires every system to propagate baggage up to that size.
   */
  public static boolean isValid(String value) {
    if (value.length() > MAX_BYTES) {
      return false;
    }
    for (String member : value.split(",", -1)) {
      Pattern expected = ENTRY;
      for (String part : member.split(";", -1)) {
        if (!expected.matcher(part).matches()) {
          return false;
        }
        expected = PROPERTY;
      }
    }
    return true;
  }
}
