package org.outboxconnect.smt.internal.row;

import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.Struct;
import org.slf4j.Logger;

/**
 * Logs one warning if events pass through the SMT {@code OutboxHeaders} without being recognized as
 * events. That has two possible causes. Either Debezium's EventRouter transform has run first and
 * already routed the events, or the events come from a table whose column names differ from those
 * of our outbox. Thread-safe.
 */
public final class Misplacement {

  private static final List<String> AGGREGATE_ID =
      List.of("aggregateid", "aggregateId", "aggregate_id");

  private final Logger log;
  private final AtomicBoolean warned = new AtomicBoolean();

  /** Takes the plugin's logger, so that the warning appears under the plugin's name. */
  public Misplacement(Logger log) {
    this.log = log;
  }

  /**
   * Warns if the record has the header {@code id}, which shows that EventRouter has already routed
   * it. Call this method for a record that was not recognized as an outbox insert.
   */
  public void warnIfRouted(ConnectRecord<?> record) {
    if (!warned.get() && record.headers().lastWithName("id") != null && !warned.getAndSet(true)) {
      log.warn(
          "Events for topic [{}] get no headers, because they were routed before this SMT. [Hint: list OutboxHeaders before EventRouter in transforms]",
          record.topic());
    }
  }

  /**
   * Warns if the record's row looks like that of an outbox with other column names, such as {@code
   * aggregateid}. Call this method for a record that was not recognized as an outbox insert.
   */
  public void warnIfOtherOutbox(ConnectRecord<?> record) {
    if (warned.get() || !(record.value() instanceof Struct change)) {
      return;
    }
    Field after = change.schema().field("after");
    if (after != null && isOtherOutbox(after.schema()) && !warned.getAndSet(true)) {
      log.warn(
          "Changes on topic [{}] are not treated as events and get no headers: expected the columns aggregate_type and aggregate_id, found {}. [Hint: adopt the table with outbox_adopt; see docs/guides/existing-tables.md]",
          record.topic(),
          after.schema().fields().stream().map(Field::name).toList());
    }
  }

  private static boolean isOtherOutbox(Schema row) {
    return row.type() == Schema.Type.STRUCT
        && row.field("payload") != null
        && !CapturedTable.isOutboxRow(row)
        && AGGREGATE_ID.stream().anyMatch(name -> row.field(name) != null);
  }
}
