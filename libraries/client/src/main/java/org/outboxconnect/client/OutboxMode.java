package org.outboxconnect.client;

/**
 * How {@link OutboxWriter} writes an event. In each mode the event is published if, and only if,
 * the caller's transaction commits. Each call of the writer takes one round trip to the database,
 * and one more if the writer locks aggregates. The remarks below about slots and housekeeping apply
 * only to the full installation, not to a writer that is built with {@link
 * OutboxWriter.Builder#oneTable()}.
 */
public enum OutboxMode {

  /**
   * The row is inserted and deleted in one call: the relay reads the insert from the WAL, and the
   * table stays empty. While the outbox has no usable replication slot the row is kept, so that
   * nothing is lost. The row is also kept if the relay polls the table. Past events cannot be
   * published again in this mode, because their rows are gone.
   */
  TRANSIENT("_write"),

  /**
   * The row is inserted and stays until housekeeping removes it. Use this mode with a relay that
   * polls the table, or with a CDC relay if you want to be able to publish past events again.
   */
  RETAINED("_append"),

  /**
   * The event is a logical decoding message in the WAL instead of a row. This is the cheapest
   * write, and leaves no dead rows for vacuum. The event is written as a row instead if the outbox
   * has no usable replication slot, or if its relay does not read logical decoding messages. Use
   * this mode only if every role of the database is trusted, because any role can write such
   * messages. Duplicate IDs are not detected.
   */
  WAL_MESSAGE("_emit");

  private final String functionSuffix;

  OutboxMode(String functionSuffix) {
    this.functionSuffix = functionSuffix;
  }

  /**
   * Returns the suffix that turns the table's name into the name of this mode's write function, as
   * in {@code outbox_write}.
   */
  String functionSuffix() {
    return functionSuffix;
  }
}
