package org.outboxconnect.records.internal.header;

import java.util.BitSet;

/**
 * Walks over one JSON text left to right, without building a tree. Nested values are checked and
 * returned as their original JSON text. An instance reads one text, and is not thread-safe.
 *
 * <p>No JSON library is used, for two reasons: the plugin jar must not bring other jars along, and
 * the parser must be cheap, because every event passes through it. The tests of this class compare
 * its results with Jackson's
 * (docs/development/rationale.md#why-a-scanner-of-our-own-for-the-headers-object).
 */
public final class JsonCursor {

  private static final int END = -1;

  private final String text;
  private final int maxDepth;
  private int at;

  JsonCursor(String text) {
    this(text, Integer.MAX_VALUE);
  }

  /**
   * Starts at the first character. A value nested deeper than {@code maxDepth} is rejected as
   * invalid JSON.
   */
  public JsonCursor(String text, int maxDepth) {
    this.text = text;
    this.maxDepth = maxDepth;
  }

  /**
   * Consumes the given text, which must come next in the input.
   *
   * @throws JsonSyntaxException if the input continues with something else
   */
  public void expect(String expected) throws JsonSyntaxException {
    if (!text.startsWith(expected, at)) {
      throw fault();
    }
    at += expected.length();
  }

  /**
   * Expects the end of the text.
   *
   * @throws JsonSyntaxException if more text follows
   */
  public void expectEnd() throws JsonSyntaxException {
    if (at != text.length()) {
      throw fault();
    }
  }

  /**
   * Consumes one value, and returns its text unchanged.
   *
   * @throws JsonSyntaxException if no value begins here
   */
  public String slice() throws JsonSyntaxException {
    int start = at;
    skipValue();
    return text.substring(start, at);
  }

  /**
   * Consumes a string, and returns its unescaped content.
   *
   * @throws JsonSyntaxException if no string begins here
   */
  public String readString() throws JsonSyntaxException {
    int start = at + 1;
    boolean escaped = skipString();
    String content = text.substring(start, at - 1);
    return escaped ? unescape(content) : content;
  }

  void skipValue() throws JsonSyntaxException {
    int first = peek();
    if (first == '{' || first == '[') {
      skipNested();
    } else {
      skipScalar();
    }
  }

  /**
   * Skips an object or array. It does not recurse, so that a deeply nested document cannot overflow
   * the task's stack.
   */
  private void skipNested() throws JsonSyntaxException {
    // For each open nesting level, one bit records whether it is an object (set) or an array
    // (clear).
    BitSet objects = new BitSet();
    int depth = 0;
    do {
      if (peek() == '{' || peek() == '[') {
        skipOpening(objects, depth++);
        if (peek() != closing(objects, depth)) {
          skipNameIn(objects, depth);
          continue;
        }
      } else {
        skipScalar();
      }
      depth = skipClosing(objects, depth);
      if (depth > 0) {
        expect(',');
        skipBlanks();
        skipNameIn(objects, depth);
      }
    } while (depth > 0);
  }

  private void skipOpening(BitSet objects, int depth) throws JsonSyntaxException {
    if (depth == maxDepth) {
      throw fault();
    }
    objects.set(depth, peek() == '{');
    at++;
    skipBlanks();
  }

  private int skipClosing(BitSet objects, int depth) {
    int open = depth;
    skipBlanks();
    while (open > 0 && peek() == closing(objects, open)) {
      at++;
      open--;
      if (open > 0) {
        skipBlanks();
      }
    }
    return open;
  }

  private static char closing(BitSet objects, int depth) {
    return objects.get(depth - 1) ? '}' : ']';
  }

  private void skipNameIn(BitSet objects, int depth) throws JsonSyntaxException {
    if (objects.get(depth - 1)) {
      skipString();
      skipColon();
    }
  }

  void skipColon() throws JsonSyntaxException {
    skipBlanks();
    expect(':');
    skipBlanks();
  }

  private void skipScalar() throws JsonSyntaxException {
    switch (peek()) {
      case '"' -> skipString();
      case 't' -> expect("true");
      case 'f' -> expect("false");
      case 'n' -> expect("null");
      default -> skipNumber();
    }
  }

  private void skipNumber() throws JsonSyntaxException {
    if (peek() == '-') {
      at++;
    }
    if (peek() == '0') {
      at++;
    } else {
      skipDigits();
    }
    if (peek() == '.') {
      at++;
      skipDigits();
    }
    if (peek() == 'e' || peek() == 'E') {
      at++;
      if (peek() == '+' || peek() == '-') {
        at++;
      }
      skipDigits();
    }
  }

  private void skipDigits() throws JsonSyntaxException {
    int start = at;
    while (peek() >= '0' && peek() <= '9') {
      at++;
    }
    if (at == start) {
      throw fault();
    }
  }

  /** Skips a string, and returns whether it contains an escape. */
  private boolean skipString() throws JsonSyntaxException {
    expect('"');
    boolean escaped = false;
    skipPlain();
    for (int c = peek(); c != '"'; c = peek()) {
      if (c != '\\') {
        // The string contains a control character, or the text ends before the closing quote.
        throw fault();
      }
      at++;
      escaped = true;
      skipEscape();
      skipPlain();
    }
    at++;
    return escaped;
  }

  /**
   * Skips to the next quote, backslash or control character. Most of the parsing time is spent in
   * this loop, so it counts in a local variable, and updates the field {@code at} only at the end.
   */
  private void skipPlain() {
    int end = at;
    while (end < text.length() && isPlain(text.charAt(end))) {
      end++;
    }
    at = end;
  }

  private static boolean isPlain(char c) {
    return c >= ' ' && c != '"' && c != '\\';
  }

  private void skipEscape() throws JsonSyntaxException {
    int c = peek();
    if (c == 'u') {
      at++;
      for (int i = 0; i < 4; i++, at++) {
        if (peek() > 'f' || Character.digit(peek(), 16) < 0) {
          throw fault();
        }
      }
    } else if (c != END && "\"\\/bfnrt".indexOf(c) >= 0) {
      at++;
    } else {
      throw fault();
    }
  }

  /** Replaces the escapes in content that {@link #skipString} has validated. */
  private static String unescape(String content) {
    StringBuilder plain = new StringBuilder(content.length());
    for (int i = 0; i < content.length(); i++) {
      char c = content.charAt(i);
      if (c != '\\') {
        plain.append(c);
        continue;
      }
      char kind = content.charAt(++i);
      switch (kind) {
        case 'b' -> plain.append('\b');
        case 'f' -> plain.append('\f');
        case 'n' -> plain.append('\n');
        case 'r' -> plain.append('\r');
        case 't' -> plain.append('\t');
        case 'u' -> {
          plain.append((char) Integer.parseInt(content, i + 1, i + 5, 16));
          i += 4;
        }
        // An escaped quote, backslash or slash stands for that character itself.
        default -> plain.append(kind);
      }
    }
    return plain.toString();
  }

  void skipBlanks() {
    for (int c = peek(); c == ' ' || c == '\n' || c == '\r' || c == '\t'; c = peek()) {
      at++;
    }
  }

  void expect(char expected) throws JsonSyntaxException {
    if (peek() != expected) {
      throw fault();
    }
    at++;
  }

  int peek() {
    return at < text.length() ? text.charAt(at) : END;
  }

  private JsonSyntaxException fault() {
    return new JsonSyntaxException(at, text.length());
  }
}
