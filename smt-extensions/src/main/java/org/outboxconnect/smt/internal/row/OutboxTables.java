package org.outboxconnect.smt.internal.row;

import java.util.Optional;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.errors.DataException;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes outbox inserts among a connector's records. It inspects a record's Connect schema to
 * find the table's columns, and caches the result for the last few schemas. The cache compares
 * schemas by identity, because comparing their content would cost more than the cache saves.
 * Comparing by identity works because a connector uses one schema object per table until the table
 * changes.
 *
 * <p>Thread-safe: if two threads meet a new schema at once, both inspect it, and one result is
 * kept.
 */
public final class OutboxTables {

  private record Known(Schema schema, Optional<CapturedTable> table) {}

  private final LastFew<Known> known = new LastFew<>(Known[]::new);

  /**
   * Returns the row that a record inserts into an outbox table, whatever its topic; empty for any
   * other record.
   */
  public Optional<CapturedRow> insertedBy(ConnectRecord<?> record) {
    if (!(record.value() instanceof Struct change)) {
      return Optional.empty(); // tombstone, or a record without schema
    }
    Optional<CapturedTable> table = tableOf(change.schema());
    return table.isPresent() && table.get().isOutbox()
        ? Optional.ofNullable(row(table.get(), change, record))
        : Optional.empty();
  }

  /**
   * Classifies a record as one of three kinds: an insert into an outbox, another change of an
   * outbox, or a record that describes no table change.
   *
   * @throws DataException for a captured change of a table that is not an outbox; the message names
   *     that table. Without this exception, the mistake would go unnoticed: the task would stay
   *     RUNNING, and the record would either go to Debezium's topic for that table or be dropped
   */
  public Captured capturedBy(ConnectRecord<?> record) {
    if (!(record.value() instanceof Struct change)) {
      return Captured.NoChange.INSTANCE;
    }
    Optional<CapturedTable> found = tableOf(change.schema());
    if (found.isEmpty()) {
      return Captured.NoChange.INSTANCE;
    }
    CapturedTable table = found.get();
    CapturedRow row = table.isOutbox() ? row(table, change, record) : null;
    if (row != null) {
      return new Captured.Insert(row);
    }
    String operation = table.operationOf(change);
    // Reject a change of a table that is not an outbox. Also reject an outbox insert that has no
    // row, although Debezium never sends such a record. Inserts with a row were returned above.
    if (!table.isOutbox() || isInsert(operation)) {
      throw table.foreign(change);
    }
    return new Captured.NoInsert(operation, table.nameIn(change));
  }

  private static @Nullable CapturedRow row(
      CapturedTable table, Struct change, ConnectRecord<?> record) {
    Struct row = isInsert(table.operationOf(change)) ? table.rowOf(change) : null;
    return row == null ? null : new CapturedRow(table, change, row, record);
  }

  /**
   * Whether the operation adds a row. Besides an insert (operation {@code c}), that includes a row
   * that Debezium has read during a snapshot of the table (operation {@code r}).
   *
   * <p>A snapshot's rows are published as events because the user has asked for the snapshot, and
   * because Debezium's EventRouter transform also treats them as inserts. The rows would otherwise
   * end up on Debezium's topic for the table, where no event consumer sees them. If a snapshot
   * contains an event that was already published, consumers detect the duplicate by its ID.
   */
  private static boolean isInsert(String operation) {
    return operation.equals("c") || operation.equals("r");
  }

  @SuppressWarnings("ReferenceEquality") // Uses ==, because equals compares every field.
  private Optional<CapturedTable> tableOf(Schema schema) {
    for (Known one : known.entries()) {
      if (one.schema() == schema) {
        return one.table();
      }
    }
    return learn(schema);
  }

  private Optional<CapturedTable> learn(Schema schema) {
    Optional<CapturedTable> table = CapturedTable.of(schema);
    known.add(new Known(schema, table));
    return table;
  }

  int size() {
    return known.entries().length;
  }
}
