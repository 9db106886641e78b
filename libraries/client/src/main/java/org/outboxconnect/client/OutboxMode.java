package org.outboxconnect.client;

/**
 * How {@link OutboxWriter} writes an event. In each mode the event is published if, and only if,
 * the caller's transaction commits. Each call of the writer takes one round trip to the database,
 * and one more if the writer locks aggregates.
 *
 * <p>In a full installation, the event's row stays pending until Kafka has acknowledged the event.
 * The mode decides what happens to the row afterwards. For the one-table setup, see {@link
 * OutboxWriter.Builder#oneTable()}.
 */
public enum OutboxMode {

  /**
   * The CDC relay deletes the row once Kafka has acknowledged the event, so the table is empty a
   * moment later. Past events cannot be published again, because their rows are gone. If a row with
   * the same ID exists, the event is still written, and is delivered with that ID.
   *
   * <p>If the relay polls the table, this mode behaves like {@link #RETAINED}.
   */
  TRANSIENT("_write"),

  /**
   * The relay marks the row as published, and the row stays until housekeeping removes it. Use this
   * mode if you want to be able to publish past events again. While the row exists, another event
   * with its ID is refused in this mode with a {@link DuplicateEventException}.
   */
  RETAINED("_append");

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
