package org.outboxconnect.monitor.canary;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HexFormat;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The unique text of a canary message, and the encodings in which a converter may deliver it:
 * plain, Base64 or hexadecimal, as Debezium encodes bytes. The text's length is a multiple of three
 * bytes, so its Base64 form has no padding and does not depend on any bytes that follow it.
 */
final class Token {

  private static final String BEGINNING =
      "canary"; // With a UUID's 36 characters, the text has 42 bytes, a multiple of three.

  private Token() {}

  static String next() {
    return BEGINNING + UUID.randomUUID();
  }

  /** Whether a record's bytes contain the text in one of its encodings. */
  static boolean isIn(byte[] record, String text) {
    byte[] plain = text.getBytes(StandardCharsets.UTF_8);
    String oneCharPerByte = new String(record, StandardCharsets.ISO_8859_1);
    return Stream.of(
            text,
            Base64.getEncoder().encodeToString(plain),
            Base64.getUrlEncoder().encodeToString(plain),
            HexFormat.of().formatHex(plain))
        .anyMatch(oneCharPerByte::contains);
  }
}
