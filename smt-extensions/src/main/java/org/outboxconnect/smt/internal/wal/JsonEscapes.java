package org.outboxconnect.smt.internal.wal;

/**
 * Checks that PostgreSQL's type jsonb could store the escape sequences of a JSON text. JSON allows
 * two kinds of Unicode escape that stand for no usable character. One is an unpaired surrogate,
 * which becomes a question mark when it is encoded for Kafka. The other is {@code U+0000}, which
 * PostgreSQL cannot store in text.
 */
final class JsonEscapes {

  private static final int LENGTH = 6; // a Unicode escape has a backslash, a u and four digits

  private JsonEscapes() {}

  /**
   * Whether jsonb could store every escape in the text.
   *
   * @param json valid JSON that was decoded from UTF-8. Decoding cannot produce an unpaired
   *     surrogate, so such a surrogate can appear only as an escape.
   */
  static boolean areOfJsonb(String json) {
    int at = json.indexOf('\\');
    while (at >= 0) {
      int length = 2;
      if (json.charAt(at + 1) == 'u') {
        length = lengthOfCharacter(json, at);
      }
      if (length == 0) {
        return false;
      }
      at = json.indexOf('\\', at + length);
    }
    return true;
  }

  /**
   * Returns the length of the Unicode escape at this index, or of both escapes if a surrogate pair
   * begins there. Returns 0 for {@code U+0000} or an unpaired surrogate.
   */
  private static int lengthOfCharacter(String json, int at) {
    char first = unit(json, at);
    if (!Character.isSurrogate(first)) {
      return first == 0 ? 0 : LENGTH;
    }
    int next = at + LENGTH;
    boolean pair =
        Character.isHighSurrogate(first)
            && json.startsWith("\\u", next)
            && Character.isLowSurrogate(unit(json, next));
    return pair ? 2 * LENGTH : 0;
  }

  private static char unit(String json, int at) {
    return (char) Integer.parseInt(json, at + 2, at + LENGTH, 16);
  }
}
