package org.outboxconnect.smt.internal.guard;

import org.apache.kafka.connect.connector.ConnectRecord;
import org.outboxconnect.records.internal.guard.Violation;
import org.outboxconnect.records.internal.row.Column;
import org.outboxconnect.smt.internal.plugin.PayloadMarker;
import org.outboxconnect.smt.internal.row.CapturedRow;
import org.outboxconnect.smt.internal.row.GuardHost;

/**
 * Builds the record that goes to the quarantine topic in place of an event that cannot be sent. The
 * record has the columns of the event's row, and the reason why the event cannot be sent. A column
 * that is too long is replaced by its length and its hash. The record's key, its value and the
 * added headers are strings, so any string converter can write them. Immutable.
 *
 * @param topic the quarantine topic
 * @param maxBytes the limit for such a record's key, value and headers together
 */
public record Quarantine(String topic, int maxBytes) {

  /** Returns the quarantine record to send in place of the event's own record. */
  public <R extends ConnectRecord<R>> R take(R record, CapturedRow row, Violation violation) {
    FlatRecord flat = new FlatRecord(record.headers());
    for (Column column : Column.values()) {
      flat.piece(column.toString(), row.textIfAny(column));
    }
    flat.valueHasFormat(PayloadMarker.inRecord(record.headers()));
    flat.piece("schema", row.tableSchema());
    flat.piece("table", row.tableName());
    flat.piece("lsn", row.logSequenceNumber());
    flat.header("rule", violation.rule().toString());
    flat.header("reason", violation.reason());
    flat.piece("topic", violation.topic());
    R replacement = flat.replacing(record, topic, maxBytes);
    if (flat.isIncomplete()) {
      GuardHost.current().keeper().accept(row);
    }
    return replacement;
  }
}
