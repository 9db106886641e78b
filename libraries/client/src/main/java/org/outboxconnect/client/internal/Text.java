package org.outboxconnect.client.internal;

import java.util.Optional;
import org.outboxconnect.contract.internal.TerminalText;
import org.outboxconnect.contract.internal.Utf8;

/** Finds characters that PostgreSQL cannot store, and makes text printable for messages. */
public final class Text {

  /** Invisible characters that Unicode classifies as letters, marks or a symbol. */
  private static final String INVISIBLE =
      "\u034f\u115f\u1160\u17b4\u17b5\u180b\u180c\u180d\u2800\u3164\uffa0"
          + "\ufe00\ufe01\ufe02\ufe03\ufe04\ufe05\ufe06\ufe07"
          + "\ufe08\ufe09\ufe0a\ufe0b\ufe0c\ufe0d\ufe0e\ufe0f";

  private Text() {}

  /** Names the first character that PostgreSQL cannot store in text, if there is one. */
  public static Optional<String> unstorable(CharSequence text) {
    int i = 0;
    while (i < text.length()) {
      int point = Character.codePointAt(text, i);
      if (point == 0) {
        return Optional.of("NUL (U+0000)");
      }
      if (isLoneSurrogate(point)) {
        return Optional.of("an unpaired surrogate (U+%04X)".formatted(point));
      }
      i += Character.charCount(point);
    }
    return Optional.empty();
  }

  /** Returns the text's length in UTF-8 bytes. The text must not contain unpaired surrogates. */
  public static int utf8Length(CharSequence text) {
    return Math.toIntExact(Utf8.length(text));
  }

  /**
   * Makes a text safe to quote in an error or log message. The result shows at most {@code max}
   * characters of the text. It is valid UTF-16 on one line, and invisible characters and
   * bidirectional overrides are replaced by escapes.
   */
  public static String printable(String text, int max) {
    StringBuilder shown = new StringBuilder();
    text.codePoints().limit(max).forEach(point -> appendPrintable(shown, point));
    return text.codePointCount(0, text.length()) > max
        ? shown.append('…').toString()
        : shown.toString();
  }

  private static void appendPrintable(StringBuilder shown, int point) {
    if (isVisible(point)) {
      shown.appendCodePoint(point);
    } else if (Character.isBmpCodePoint(point)) {
      shown.append("\\u%04x".formatted(point));
    } else {
      shown.append("\\u{%x}".formatted(point));
    }
  }

  private static boolean isVisible(int point) {
    // Among the space characters, only the ASCII space counts as visible. The other spaces either
    // look like the ASCII space, or cannot be seen at all.
    return TerminalText.prints(point)
        && INVISIBLE.indexOf(point) < 0
        && (point == ' ' || Character.getType(point) != Character.SPACE_SEPARATOR);
  }

  /**
   * Whether the code point is an unpaired surrogate. A valid pair is read as one code point above
   * the surrogate range.
   */
  private static boolean isLoneSurrogate(int point) {
    return point >= Character.MIN_SURROGATE && point <= Character.MAX_SURROGATE;
  }
}
