package org.outboxconnect.contract.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import org.jspecify.annotations.Nullable;

/**
 * Counts the UTF-8 bytes that Kafka's StringSerializer writes for a string. It also decodes UTF-8
 * strictly, that is, without replacing invalid bytes.
 */
public final class Utf8 {

  /** What a lenient decoder puts in place of invalid bytes. */
  public static final char REPLACEMENT = '\uFFFD';

  /**
   * The size above which bytes are validated before they are decoded. Decoding first is faster for
   * text, but if the bytes are binary data, it would need several times their size in memory.
   */
  private static final int VALIDATE_FIRST_BYTES = 1 << 20;

  private Utf8() {}

  /**
   * Counts the text's bytes in UTF-8 without encoding it. An unpaired surrogate counts as one byte,
   * because it becomes a question mark.
   */
  public static long length(CharSequence text) {
    int length = text.length();
    long bytes = length;
    for (int i = 0; i < length; i++) {
      char c = text.charAt(i);
      if (c < 0x80) {
        continue;
      }
      bytes++;
      if (c < 0x800) {
        continue;
      }
      if (!Character.isSurrogate(c)) {
        bytes++;
      } else if (isPair(text, i)) {
        bytes++; // A surrogate pair is 2 chars, and takes 4 bytes in total.
        i++;
      } else {
        bytes--;
      }
    }
    return bytes;
  }

  private static boolean isPair(CharSequence text, int first) {
    return Character.isHighSurrogate(text.charAt(first))
        && first + 1 < text.length()
        && Character.isLowSurrogate(text.charAt(first + 1));
  }

  /** Decodes the bytes, or returns null if they are not UTF-8. */
  public static @Nullable String decode(byte[] bytes) {
    if (bytes.length > VALIDATE_FIRST_BYTES) {
      return isValid(bytes) ? new String(bytes, UTF_8) : null;
    }
    String text = new String(bytes, UTF_8);
    return text.indexOf(REPLACEMENT) < 0 || isValid(bytes) ? text : null;
  }

  private static boolean isValid(byte[] bytes) {
    CharsetDecoder decoder = UTF_8.newDecoder();
    ByteBuffer in = ByteBuffer.wrap(bytes);
    CharBuffer out = CharBuffer.allocate(1024);
    CoderResult result;
    do {
      result = decoder.decode(in, out.clear(), true);
    } while (result.isOverflow());
    return !result.isError();
  }
}
