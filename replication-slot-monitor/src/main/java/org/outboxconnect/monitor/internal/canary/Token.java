package org.outboxconnect.monitor.internal.canary;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HexFormat;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Creates the unique text of a logical decoding message that the canary writes, and finds that text
 * in a Kafka record. The record may contain the text as it is, in Base64 or in hexadecimal,
 * depending on how Debezium and the Kafka Connect converter encode bytes. The text's length is a
 * multiple of three bytes, so its Base64 form has no padding and does not depend on any bytes that
 * follow it.
 */
final class Token {

  /**
   * The start of every text. These 6 characters and the 36 characters of the UUID that follows add
   * up to 42 bytes, which is a multiple of three.
   */
  private static final String BEGINNING = "canary";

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
