package org.outboxconnect.smt.internal.row;

/**
 * Classifies a record that a connector has captured from the WAL. The record is an insert into an
 * outbox, another change of an outbox, or not a change of a table at all.
 */
public sealed interface Captured {

  /**
   * A record that is not a change of a table, such as a heartbeat, tombstone, logical decoding
   * message or metadata.
   */
  enum NoChange implements Captured {
    INSTANCE
  }

  /**
   * A change of an outbox table that adds no row.
   *
   * @param operation Debezium's code for the change, such as {@code u} (update), {@code d} (delete)
   *     or {@code t} (truncate)
   * @param table the table's name, in the form {@code schema.table}
   */
  record NoInsert(String operation, String table) implements Captured {}

  /**
   * A row that was added.
   *
   * @param row the row's values
   */
  record Insert(CapturedRow row) implements Captured {}
}
