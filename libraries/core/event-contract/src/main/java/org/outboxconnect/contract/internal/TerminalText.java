package org.outboxconnect.contract.internal;

/** Keeps stored text as text in a terminal. */
public final class TerminalText {

  private TerminalText() {}

  /** Escapes control characters, so that the text cannot move the cursor or forge a line. */
  public static String printable(String text) {
    StringBuilder printable = new StringBuilder();
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (Character.isISOControl(c)) {
        printable.append(c == '\n' ? "\\n" : "\\x%02x".formatted((int) c));
      } else {
        printable.append(c);
      }
    }
    return printable.toString();
  }

  /** The text as one word of a POSIX shell. */
  public static String shellWord(String text) {
    return text.matches("[\\w@%+:,./-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
  }
}
