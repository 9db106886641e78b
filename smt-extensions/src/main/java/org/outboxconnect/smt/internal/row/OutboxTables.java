package org.outboxconnect.smt.internal.row;

import java.util.Optional;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.errors.DataException;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes outbox inserts among a connector's records. The analysis of the last few record
 * schemas is cached. The cache compares schemas by identity, because comparing their content would
 * cost more than the cache saves. That works because a connector uses one schema object per table
 * until the table changes.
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
   * Classifies the record.
   *
   * @throws DataException for a captured change of a table that is not an outbox; the message names
   *     that table. Such a record would otherwise go to Debezium's topic for that table while the
   *     task stays RUNNING, or be dropped silently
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
    if (!table.isOutbox()
        || isInsert(
            operation)) { // An insert gets here only if it has no row, which Debezium never sends.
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
   * Whether the operation adds a row. A snapshot read ({@code r}) counts as an insert: the snapshot
   * was requested, and EventRouter routes it like an insert. If ignored, it would end up on
   * Debezium's topic for the table, where no event consumer sees it. Consumers detect duplicates by
   * their ID.
   */
  private static boolean isInsert(String operation) {
    return operation.equals("c") || operation.equals("r");
  }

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
