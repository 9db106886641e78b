package org.outboxconnect.smt.internal.wal;

import org.outboxconnect.contract.internal.TerminalText;

/**
 * Makes untrusted text safe for an error message or a log line. The result has a limited length and
 * no line breaks.
 */
final class PrintableText {

  private static final int MAX_LENGTH = 128;

  private PrintableText() {}

  /**
   * Escapes unprintable characters. Text that is too long is truncated, and its original length is
   * appended to the result.
   */
  static String of(String text) {
    StringBuilder printable = new StringBuilder();
    int at = 0;
    while (at < text.length() && at < MAX_LENGTH) {
      int codePoint = text.codePointAt(at);
      if (TerminalText.prints(codePoint)) {
        printable.appendCodePoint(codePoint);
      } else {
        printable.append("\\u{").append(Integer.toHexString(codePoint)).append('}');
      }
      at += Character.charCount(codePoint);
    }
    if (at < text.length()) {
      printable.append("… (").append(text.length()).append(" characters)");
    }
    return printable.toString();
  }

  /** Whether every character of the text is printable. */
  static boolean isPrintable(String text) {
    // This method runs for every logical decoding message, so it uses a loop, which is cheaper
    // than a stream.
    for (int at = 0; at < text.length(); ) {
      int codePoint = text.codePointAt(at);
      if (!TerminalText.prints(codePoint)) {
        return false;
      }
      at += Character.charCount(codePoint);
    }
    return true;
  }
}
