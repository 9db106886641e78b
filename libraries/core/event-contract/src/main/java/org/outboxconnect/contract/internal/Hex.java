package org.outboxconnect.contract.internal;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/** Checks and formats the hexadecimal digits of UUIDs, hashes and trace contexts. */
public final class Hex {

  // This bit is set in the ASCII codes of 0-9 and a-f, but not in those of A-F.
  private static final int LOWER_CASE_BIT = 0x20;

  private Hex() {}

  /**
   * Whether the character is 0-9 or a-f. The obvious implementation would compare the character
   * with those two ranges. This method avoids that, because the CPU often mispredicts such branches
   * on the digits of random IDs.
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
