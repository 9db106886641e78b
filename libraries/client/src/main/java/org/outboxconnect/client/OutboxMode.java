package org.outboxconnect.client;

/**
 * How {@link OutboxWriter} writes an event. In each mode the event is published if, and only if,
 * the caller's transaction commits, and a call is one round trip. What the modes say about slots
 * and housekeeping does not apply with {@link OutboxWriter.Builder#oneTable}.
 */
public enum OutboxMode {

  /**
   * The row is inserted and deleted in one call: the relay reads the insert from the WAL, and the
   * table stays empty. While the outbox has no usable replication slot the row is kept, so that
   * nothing is lost. It is also kept under a polling relay. Written events can't be replayed.
   */
  TRANSIENT("_write"),

  /**
   * The row is inserted and stays until housekeeping removes it. Use this mode with a relay that
   * polls the table, or with a CDC relay if you want to be able to publish past events again.
   */
  RETAINED("_append"),

  /**
   * The event is a logical decoding message in the WAL instead of a row. This is the cheapest
   * write, and leaves no dead rows for vacuum. The event becomes a row while the outbox has no
   * usable replication slot, or its relay reads no messages. Use this mode only if every role of
   * the database is trusted, because any role can write such messages. Duplicate IDs are not
   * detected.
   */
  WAL_MESSAGE("_emit");

  private final String functionSuffix;

  OutboxMode(String functionSuffix) {
    this.functionSuffix = functionSuffix;
  }

  /** What follows the table's name in the name of the function that writes. */
  String functionSuffix() {
    return functionSuffix;
  }
}
