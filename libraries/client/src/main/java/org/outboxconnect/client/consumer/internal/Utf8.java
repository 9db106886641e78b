package org.outboxconnect.client.consumer.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import org.jspecify.annotations.Nullable;

/** Decodes UTF-8 without replacing anything. */
public final class Utf8 {

  /** What a lenient decoder puts in place of invalid bytes. */
  public static final char REPLACEMENT = '\uFFFD';

  /** Decoding first is faster for text, but would need several times the size of binary data. */
  private static final int VALIDATE_FIRST_BYTES = 1 << 20;

  private Utf8() {}

  /** Returns null if the bytes are not UTF-8. */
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
