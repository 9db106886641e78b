package org.outboxconnect.smt.internal.message;

import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Struct;
import org.outboxconnect.smt.internal.wal.MessageRow;

/**
 * The Connect schemas that Debezium gives the change events of one outbox table. They are used to
 * convert an event that was written as a logical decoding message into the change event of an
 * insert.
 */
record ChangeSchemas(String topic, Schema key, Schema row, Schema envelope) {

  private static final Schema UUID =
      SchemaBuilder.string().name("io.debezium.data.Uuid").version(1).build();
  private static final Schema JSON = json().build();
  private static final Schema HEADERS = json().defaultValue("{}").build();

  /**
   * Creates the schemas.
   *
   * @param message the schema of a logical decoding message, from which the schemas of the fields
   *     {@code source} and {@code transaction} are taken
   * @param topic the topic that Debezium gives the table's changes, before an SMT routes them to
   *     the event's topic
   */
  static ChangeSchemas of(Schema message, String topic) {
    Schema key = SchemaBuilder.struct().name(topic + ".Key").field("id", UUID).build();
    Schema row =
        SchemaBuilder.struct()
            .name(topic + ".Value")
            .optional()
            .field("id", UUID)
            .field("aggregate_type", Schema.STRING_SCHEMA)
            .field("aggregate_id", Schema.STRING_SCHEMA)
            .field("event_type", Schema.STRING_SCHEMA)
            .field("payload", JSON)
            .field("headers", HEADERS)
            .build();
    return new ChangeSchemas(topic, key, row, envelope(message, topic, row));
  }

  private static Schema envelope(Schema message, String topic, Schema row) {
    SchemaBuilder envelope =
        SchemaBuilder.struct()
            .name(topic + ".Envelope")
            .version(2)
            .field("before", row)
            .field("after", row)
            .field("source", message.field("source").schema());
    Field transaction = message.field("transaction");
    if (transaction != null) {
      envelope.field("transaction", transaction.schema());
    }
    return envelope
        .field("op", Schema.STRING_SCHEMA)
        .field("ts_ms", Schema.OPTIONAL_INT64_SCHEMA)
        .field("ts_us", Schema.OPTIONAL_INT64_SCHEMA)
        .field("ts_ns", Schema.OPTIONAL_INT64_SCHEMA)
        .build();
  }

  private static SchemaBuilder json() {
    return SchemaBuilder.string().name("io.debezium.data.Json").version(1);
  }

  Struct keyOf(MessageRow event) {
    return new Struct(key).put("id", event.id());
  }

  /**
   * Builds the change event for an insert of the given event, without the fields {@code source},
   * {@code transaction} and {@code ts_ms}. The caller copies those fields from the logical decoding
   * message.
   */
  Struct insertOf(MessageRow event, Struct emptyRow) {
    Struct after =
        emptyRow
            .put("id", event.id())
            .put("aggregate_type", event.aggregateType())
            .put("aggregate_id", event.aggregateId())
            .put("event_type", event.eventType())
            .put("payload", event.payload())
            .put("headers", event.headers());
    return new Struct(envelope).put("after", after).put("op", "c");
  }
}
