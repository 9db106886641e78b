package org.outboxconnect.operations.config;

/**
 * The replication limits of a PostgreSQL server. {@link ConnectorCheck#checkTogether} does not
 * connect to the server, so its caller supplies these limits.
 *
 * @param maxReplicationSlots the value of the server's setting {@code max_replication_slots}
 * @param maxWalSenders the value of the server's setting {@code max_wal_senders}
 * @param otherSlots the number of slots that do not belong to the checked connectors, including the
 *     slots of standbys
 * @param otherSenders the number of WAL senders that other clients, including base backups, need
 *     while the checked connectors run
 */
public record ServerLimits(
    int maxReplicationSlots, int maxWalSenders, int otherSlots, int otherSenders) {

  /** Creates the limits, and throws {@code IllegalArgumentException} if a number is negative. */
  public ServerLimits {
    if (maxReplicationSlots < 0 || maxWalSenders < 0 || otherSlots < 0 || otherSenders < 0) {
      throw new IllegalArgumentException(
          ("Expected numbers from 0 on, found %d slots and %d senders, of which %d and %d are"
                  + " others'")
              .formatted(maxReplicationSlots, maxWalSenders, otherSlots, otherSenders));
    }
  }
}
