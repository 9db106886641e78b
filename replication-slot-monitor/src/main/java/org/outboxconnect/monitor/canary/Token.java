package org.outboxconnect.monitor.canary;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HexFormat;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The text of a message, which no other has, and the forms in which a converter may carry it: as it
 * is, or in base64 or hexadecimal digits, as Debezium does with bytes. Its length is a multiple of
 * three, so that its base64 stands the same in any text.
 */
final class Token {

  private static final String BEGINNING = "canary"; // with 36 characters of a UUID: 42

  private Token() {}

  static String next() {
    return BEGINNING + UUID.randomUUID();
  }

  /** Tells whether the bytes of a record hold the text in one of its forms. */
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
