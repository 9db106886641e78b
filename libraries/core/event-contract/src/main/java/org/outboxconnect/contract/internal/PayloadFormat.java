package org.outboxconnect.contract.internal;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** How the jsonb column {@code payload} represents a record's value. */
public enum PayloadFormat {
  /** The value is the column's text. */
  JSON,
  /** The column is a JSON string with the value in Base64. */
  BYTES,
  /** The column is JSON null, and the value is null. */
  TOMBSTONE;

  /**
   * The name of the member of the JSON column {@code headers} that declares the payload's format.
   * The member is absent for the format JSON.
   *
   * <p>The name begins with {@code __connect}, which is forbidden in an event's own headers. A
   * reader that does not know the member therefore rejects the event, instead of publishing the
   * encoded text of the column {@code payload} as if it were the record's value.
   */
  public static final String MARKER = "__connect.outbox.payload";

  /** The format that a value of {@link #MARKER} names; JSON for any other value. */
  public static PayloadFormat named(@Nullable Object marker) {
    return "bytes".equals(marker) ? BYTES : "tombstone".equals(marker) ? TOMBSTONE : JSON;
  }

  /** Returns the value that the member {@link #MARKER} has for this format. */
  public String marker() {
    return name().toLowerCase(Locale.ROOT);
  }

  /**
   * Converts the column's text to the record's value. Returns null for a tombstone.
   *
   * @throws IllegalArgumentException if the column's text does not have this format
   */
  public byte @Nullable [] decode(String stored) {
    if (this == JSON) {
      return stored.getBytes(StandardCharsets.UTF_8);
    } else if (this == TOMBSTONE && stored.equals("null")) {
      return null;
    } else if (this == BYTES
        && stored.length() > 1
        && stored.startsWith("\"")
        && stored.endsWith("\"")) {
      return Base64.getDecoder().decode(stored.substring(1, stored.length() - 1));
    }
    throw new IllegalArgumentException("The payload does not have the format " + marker());
  }

  /** Whether the column's text has this format. */
  public boolean isStoredAs(String stored) {
    try {
      return this == JSON || (decode(stored) == null) == (this == TOMBSTONE);
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  /** The column's text for a value of format {@link #BYTES}. */
  public static String encode(byte[] value) {
    return '"' + Base64.getEncoder().encodeToString(value) + '"';
  }

  /**
   * Estimates the size of the record's value from the size of the column's text. The result is
   * exact for JSON, and at most two bytes too large for a binary payload.
   */
  public long valueBytes(long storedBytes) {
    return this == JSON ? storedBytes : storedBytes / 4 * 3;
  }
}
