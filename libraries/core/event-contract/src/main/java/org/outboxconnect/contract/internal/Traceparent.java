package org.outboxconnect.contract.internal;

/**
 * Validates the value of a {@code traceparent} header against W3C Trace Context (levels 1 and 2).
 * Outbox Connect only carries the trace context from the writer to the consumer. It therefore
 * passes a valid value on unchanged, even if the value has a future version, and does not repair an
 * invalid value.
 */
public final class Traceparent {

  /**
   * The length of a value of version 00: four fields of 2, 32, 16 and 2 hexadecimal digits,
   * separated by three dashes.
   */
  private static final int LENGTH = 55;

  private Traceparent() {}

  /** Trims spaces and tabs from a header value, as HTTP does. */
  public static String trim(String value) {
    int start = 0;
    int end = value.length();
    while (start < end && isBlank(value.charAt(start))) {
      start++;
    }
    while (end > start && isBlank(value.charAt(end - 1))) {
      end--;
    }
    return value.substring(start, end);
  }

  /**
   * Whether the value is valid. Version 00 has exactly 55 characters; later versions may add fields
   * after a further dash.
   */
  public static boolean isValid(String value) {
    if (value.length() < LENGTH
        || value.charAt(2) != '-'
        || value.charAt(35) != '-'
        || value.charAt(52) != '-') {
      return false;
    }
    return isVersion(value)
        && isId(value, 3, 35)
        && isId(value, 36, 52)
        && isHex(value, 53, LENGTH);
  }

  private static boolean isVersion(String value) {
    if (value.startsWith("00")) {
      return value.length() == LENGTH;
    }
    return isHex(value, 0, 2)
        && !value.startsWith("ff")
        && (value.length() == LENGTH || value.charAt(LENGTH) == '-');
  }

  private static boolean isId(String value, int start, int end) {
    boolean allZero = true;
    for (int i = start; i < end && allZero; i++) {
      allZero = value.charAt(i) == '0';
    }
    return !allZero && isHex(value, start, end);
  }

  private static boolean isHex(String value, int start, int end) {
    for (int i = start; i < end; i++) {
      if (!Hex.isLowerCaseDigit(value.charAt(i))) {
        return false;
      }
    }
    return true;
  }

  private static boolean isBlank(char c) {
    return c == ' ' || c == '\t';
  }
}
