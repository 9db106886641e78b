package org.outboxconnect.connect.internal.cdc.read;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.ChangeInspector;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.store.Catalog;

/**
 * Classifies the slot's changes by their tables, and gives events the form that the SMTs expect.
 */
final class ChangeFilter {

  private static final int MAX_CACHED = 10_000;

  /** The columns without which a streamed row can be neither sent as it is nor settled. */
  private static final List<String> NEEDED_COLUMNS =
      List.of(
          "id",
          "aggregate_type",
          "aggregate_id",
          "event_type",
          "payload",
          "headers",
          "position",
          "transient");

  enum Kind {
    EVENT,
    /** An event whose change lacks one of the needed columns. */
    PARTIAL_EVENT,
    HEARTBEAT,
    OTHER_TABLE,
    /** A record that Debezium adds on request, such as transaction metadata. */
    NOT_A_ROW
  }

  /**
   * The cached classification of a table's changes. The key of the cache is the Connect schema of a
   * change's value, which stays the same until the table's definition changes.
   *
   * @param envelope the Connect schema of the value in the records that the SMTs get
   * @param copyIn the ID of the transaction in which the table was found to be merely a copy of an
   *     outbox, such as a backup or an archive; 0 if the table is not a copy. A copy can become an
   *     outbox while its Connect schema stays the same, so a copy is classified again in each
   *     transaction
   */
  private record Verdict(Kind kind, Schema envelope, String table, long copyIn) {}

  private final Catalog catalog;
  private final ChangeEvents events;
  private final IdentityHashMap<Schema, Verdict> verdicts = new IdentityHashMap<>();

  ChangeFilter(Catalog catalog, ChangeEvents events) {
    this.events = events;
    this.catalog = catalog;
  }

  /**
   * Classifies a change.
   *
   * @param outboxes the registered outboxes. Their rows count as events even if a column is
   *     missing, so that they are never silently ignored
   */
  Kind kindOf(SourceRecord record, Position position, Set<String> outboxes)
      throws SQLException, InterruptedException {
    Verdict verdict = verdicts.get(record.valueSchema());
    if (verdict == null || (verdict.copyIn != 0 && verdict.copyIn != position.transactionId())) {
      if (verdicts.size() > MAX_CACHED) {
        verdicts.clear();
      }
      verdict = classify(record, position.transactionId(), outboxes);
      verdicts.put(record.valueSchema(), verdict);
    }
    return verdict.kind;
  }

  private Verdict classify(SourceRecord record, long transactionId, Set<String> outboxes)
      throws SQLException, InterruptedException {
    Schema envelope = record.valueSchema();
    if (!(record.value() instanceof Struct change) || envelope.field("after") == null) {
      return new Verdict(Kind.NOT_A_ROW, envelope, "", 0);
    }
    List<String> columns =
        envelope.field("after").schema().fields().stream().map(Field::name).toList();
    String schema = change.getStruct("source").getString("schema");
    String table = change.getStruct("source").getString("table");
    String name = ChangeInspector.tableOf(change);
    if (!outboxes.contains(name)) {
      if (!catalog.mayBeOutbox(schema, table, columns)) {
        return new Verdict(
            table.equals("outbox_heartbeat") ? Kind.HEARTBEAT : Kind.OTHER_TABLE,
            envelope,
            name,
            0);
      } else if (catalog.isCopy(schema, table, transactionId)) {
        return new Verdict(Kind.OTHER_TABLE, envelope, name, transactionId);
      }
    }
    Kind kind = columns.containsAll(NEEDED_COLUMNS) ? Kind.EVENT : Kind.PARTIAL_EVENT;
    return new Verdict(kind, ChangeEvents.withOutboxColumns(envelope), name, 0);
  }

  /**
   * Returns the record that the SMTs get for a change. {@link #kindOf} must just have classified
   * that change as an event.
   */
  @SuppressWarnings("ReferenceEquality") // Uses ==, because equals compares every field.
  CdcEvent event(SourceRecord change) {
    Verdict verdict = requireNonNull(verdicts.get(change.valueSchema()));
    SourceRecord insert =
        verdict.envelope == change.valueSchema()
            ? change
            : ChangeEvents.withEnvelope(change, verdict.envelope);
    return events.event(insert, verdict.table);
  }
}
