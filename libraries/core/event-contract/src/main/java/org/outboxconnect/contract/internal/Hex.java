package org.outboxconnect.contract.internal;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/** Checks and formats the hexadecimal digits of UUIDs, hashes and trace contexts. */
public final class Hex {

  private static final int LOWER_CASE_BIT = 0x20; // set in 0-9 and a-f, not in A-F

  private Hex() {}

  /**
   * Whether the character is 0-9 or a-f. It does not compare the character with those two ranges,
   * because the CPU often mispredicts such branches on the digits of random IDs.
   */
  public static boolean isLowerCaseDigit(char c) {
    return HexFormat.isHexDigit(c) && (c & LOWER_CASE_BIT) != 0;
  }

  /** The SHA-256 of the bytes, in lower case. */
  public static String sha256(byte[] content) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(content));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("Every JDK has SHA-256", e);
    }
  }
}
