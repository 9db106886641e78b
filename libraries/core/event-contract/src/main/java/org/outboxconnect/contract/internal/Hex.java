package org.outboxconnect.contract.internal;

import java.util.HexFormat;

/** Hexadecimal digits as UUIDs and trace contexts have them. */
public final class Hex {

  private static final int LOWER_CASE_BIT = 0x20; // set in 0-9 and a-f, not in A-F

  private Hex() {}

  /**
   * Whether it is 0-9 or a-f. Comparing ranges mispredicts branches on the digits of random IDs.
   */
  public static boolean isLowerCaseDigit(char c) {
    return HexFormat.isHexDigit(c) && (c & LOWER_CASE_BIT) != 0;
  }
}
