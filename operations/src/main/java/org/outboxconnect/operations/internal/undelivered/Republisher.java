package org.outboxconnect.operations.internal.undelivered;

import static org.outboxconnect.storeadmin.internal.ParkedEvents.COLUMNS;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.undelivered.Quarantine.Entry;
import org.outboxconnect.records.internal.header.Envelopes;
import org.outboxconnect.records.internal.header.HeaderSet;

/** Writes a quarantined event to the outbox again. */
record Republisher(PostgresDatabase database, Outbox outbox, Corrections corrections) {

  /**
   * Deletes and returns the event's retained row. A transient row with the same ID is left to the
   * relay, because it can belong to another event. The setting lets {@code outbox_keep} pass a row
   * that the relay has yet to mark.
   */
  private static final String TAKE_ROW =
      """
      DELETE FROM %s WHERE id = ?::uuid AND transient IS NOT TRUE AND (SELECT set_config('outbox.marking', 'on', true)) IS NOT NULL
      RETURNING aggregate_type, aggregate_id, event_type, payload::text, headers::text
      """;

  /**
   * Writes an event again, with the operator's corrections. The event's values normally come from
   * its record in the quarantine topic. But that record omits values that were too large. If the
   * event still has a retained row in the outbox, this method therefore takes the values from the
   * row, and replaces the row with the corrected event.
   */
  void write(Entry entry) throws SQLException {
    if (!Selection.isUuid(entry.id())) {
      throw Corrections.refused(entry.id() + " holds no event", "discard it");
    }
    List<Map<String, String>> row =
        database.query(TAKE_ROW.formatted(outbox.table()), Republisher::columns, entry.id());
    Map<String, String> event = row.isEmpty() ? columns(entry) : row.get(0);
    PayloadFormat format =
        row.isEmpty() ? entry.format() : HeaderSet.formatOf(event.get("headers"));
    if (!event.containsKey("payload")
        && format == PayloadFormat.BYTES
        && entry.field("payload.format") == null) {
      throw Corrections.refused(
          entry.id() + " has an explicit topic, and was too large to keep",
          "send it again from the application, and discard it here");
    }
    event.putAll(corrections.of(entry.id(), format, event.get("headers"), event.get("payload")));
    for (String column : COLUMNS) {
      if (!event.containsKey(column)) {
        throw Corrections.refused(
            "Neither the record nor the outbox has the %s of %s".formatted(column, entry.id()),
            "supply it with --set or --payload-file");
      }
    }
    Envelope envelope = Envelopes.read(format, event.get("payload"));
    if (envelope != null) {
      follow(envelope, event);
    }
    // Write a retained event if it replaces a retained row. A partitioned outbox has no other kind.
    boolean isRetained =
        !row.isEmpty()
            || database.holds(
                "SELECT relkind = 'p' FROM pg_catalog.pg_class WHERE oid = ?::regclass",
                outbox.table());
    database.execute(
        "SELECT %s(?::text, ?::text, ?::text, ?::jsonb, ?::jsonb, ?::uuid)"
            .formatted(outbox.function(database, isRetained ? "_append" : "_write")),
        Stream.concat(COLUMNS.stream().map(event::get), Stream.of(entry.id())).toArray());
  }

  /**
   * Updates the event's headers and aggregate after the operator has corrected its topic or key.
   *
   * <p>A corrected topic is added to the headers. The SQL write function reads the topic from the
   * headers, and checks that the relay allows that topic.
   *
   * <p>An event can store a Kafka producer's record, for example one that was sent with {@code
   * KafkaTemplate}. The aggregate type of such an event is derived from the topic, and the
   * aggregate ID from the key. This method derives the type and the ID again from the corrected
   * topic and key, but keeps a type or ID that the operator has set explicitly. The new aggregate
   * then decides the event's shard and order.
   */
  private void follow(Envelope envelope, Map<String, String> event) throws SQLException {
    if (corrections.has("topic")) {
      putIfPresent(
          event,
          "headers",
          database.text(
              "SELECT ?::jsonb || jsonb_build_object(?::text, ?::text)",
              event.get("headers"),
              Envelope.TOPIC_MEMBER,
              envelope.topic()));
    }
    Envelope.Original record = envelope.original();
    if (record != null && corrections.has("topic") && !corrections.has("aggregate_type")) {
      event.put("aggregate_type", Envelope.aggregateTypeOf(envelope.topic()));
    }
    if (record != null && corrections.has("key") && !corrections.has("aggregate_id")) {
      byte[] key = record.keyBytes();
      event.put(
          "aggregate_id",
          key == null
              ? "no-key:" + database.text("SELECT txid_current()")
              : Envelope.aggregateIdOf(key));
    }
  }

  private static Map<String, String> columns(ResultSet row) throws SQLException {
    Map<String, String> event = new HashMap<>();
    for (String column : COLUMNS) {
      putIfPresent(event, column, row.getString(column));
    }
    event.putIfAbsent("headers", "{}");
    return event;
  }

  private static Map<String, String> columns(Entry entry) {
    Map<String, String> event = new HashMap<>();
    COLUMNS.forEach(column -> putIfPresent(event, column, entry.field(column)));
    putIfPresent(event, "aggregate_id", entry.aggregateId());
    putIfPresent(event, "payload", entry.payload());
    if (entry.field("headers.length") == null) {
      // A quarantine record can lack the event's headers for two reasons. If they were too large,
      // the record has the field headers.length in their place. If that field is absent too, the
      // event's column "headers" was NULL, and an empty JSON object can replace it.
      event.putIfAbsent("headers", "{}");
    }
    return event;
  }

  private static void putIfPresent(
      Map<String, String> event, String column, @Nullable String value) {
    if (value != null) {
      event.put(column, value);
    }
  }
}
