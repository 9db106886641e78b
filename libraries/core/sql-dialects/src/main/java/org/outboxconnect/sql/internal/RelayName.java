package org.outboxconnect.sql.internal;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A value of the column {@code instance} in the table {@code <outbox>_relay}. The value consists of
 * a relay's name and a digest of the relay's destination. The destination is the topic pattern and
 * the Kafka cluster. Relays compare these digests to check that they all send events to the same
 * place. The digest is stored together with the name, because version 1 of the table has no
 * separate column for a digest.
 *
 * @param destination the digest of the destination, or 0 if the relay has not stored a digest
 */
public record RelayName(String instance, int destination) {

  private static final Pattern DECLARED = Pattern.compile("(?s)(.*) to:([0-9a-f]{8})");

  /** Parses a value of the column. */
  public static RelayName parse(String column) {
    Matcher parts = DECLARED.matcher(column);
    return parts.matches()
        ? new RelayName(parts.group(1), Integer.parseUnsignedInt(parts.group(2), 16))
        : new RelayName(column, 0);
  }

  /**
   * Returns the value to store in the column. A long name is cut off, so that the value fits into
   * the column's 300 characters.
   */
  public String column() {
    return "%.280s to:%08x".formatted(instance, destination);
  }
}
