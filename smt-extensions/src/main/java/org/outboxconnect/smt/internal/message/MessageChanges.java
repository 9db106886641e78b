package org.outboxconnect.smt.internal.message;

import java.util.function.Function;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.Struct;
import org.outboxconnect.smt.internal.row.LastFew;
import org.outboxconnect.smt.internal.wal.LogicalMessage;
import org.outboxconnect.smt.internal.wal.MessageRow;
import org.outboxconnect.smt.internal.wal.MessageTable;

/**
 * Converts a logical decoding message that holds an event into the change record that Debezium
 * would produce for an insert of the same event into the outbox table.
 *
 * <p>Later SMTs recognize a table by comparing Connect schema objects with {@code ==}. This class
 * therefore creates the change record's schemas once per outbox, and caches them.
 *
 * <p>The outbox's name comes from the message's prefix, and any database role can write messages
 * with arbitrary prefixes. To keep the cache from growing without bound, this class caches only the
 * schemas of the last few outboxes. Thread-safe.
 */
public final class MessageChanges {

  private record Known(
      Schema message, String topicPrefix, MessageTable table, ChangeSchemas schemas) {}

  private final LastFew<Known> known = new LastFew<>(Known[]::new);

  private final Function<Schema, Struct> structs;

  /**
   * Creates an instance that builds change records from Connect's ordinary {@link Struct} objects.
   */
  public MessageChanges() {
    this(Struct::new);
  }

  /**
   * Creates an instance that calls the given function to create the nested structs of a change
   * record, which are the fields {@code after} and {@code source}. Connect validates all fields of
   * such a struct again when the struct is put into the change record. To save that work, the
   * function can return a subclass of {@link Struct} that skips this validation.
   */
  public MessageChanges(Function<Schema, Struct> structs) {
    this.structs = structs;
  }

  /**
   * Returns the change record for the message: a new record with the same headers, offset and
   * timestamp.
   *
   * @param message the logical decoding message that {@link LogicalMessage#forOutbox} has found in
   *     the record
   * @param event the event that {@link LogicalMessage#row} has read from the message. {@code row}
   *     returns an event only if the message's prefix names an outbox, so the outbox's name is
   *     always present.
   */
  public <R extends ConnectRecord<R>> R changeOf(
      R record, LogicalMessage message, MessageRow event) {
    MessageTable table = message.table().orElseThrow();
    ChangeSchemas schemas = schemasOf(message, table);
    Struct change =
        schemas
            .insertOf(event, structs.apply(schemas.row()))
            .put("source", sourceOf(message, table));
    copy("transaction", message.change(), change);
    copy("ts_ms", message.change(), change);
    return record.newRecord(
        schemas.topic(),
        record.kafkaPartition(),
        schemas.key(),
        schemas.keyOf(event),
        schemas.envelope(),
        change,
        record.timestamp(),
        record.headers().duplicate());
  }

  private Struct sourceOf(LogicalMessage message, MessageTable table) {
    Struct source = message.source();
    Struct copy = structs.apply(source.schema());
    for (Field field : source.schema().fields()) {
      Object value =
          switch (field.name()) {
            case "schema" -> table.schema();
            case "table" -> table.table();
            default -> source.get(field);
          };
      // Skip null values to save time. Each call of Struct.put is costly, because it validates the
      // value and builds an error text.
      if (value != null) {
        copy.put(field, value);
      }
    }
    return copy;
  }

  private static void copy(String name, Struct from, Struct to) {
    Object value = LogicalMessage.fieldOf(from, name);
    if (value != null) {
      to.put(name, value);
    }
  }

  private ChangeSchemas schemasOf(LogicalMessage message, MessageTable table) {
    String topicPrefix = String.valueOf(message.source().get("name"));
    Schema schema = message.change().schema();
    for (Known one : known.entries()) {
      if (one.message() == schema
          && one.topicPrefix().equals(topicPrefix)
          && one.table().equals(table)) {
        return one.schemas();
      }
    }
    return learn(schema, topicPrefix, table);
  }

  private ChangeSchemas learn(Schema message, String topicPrefix, MessageTable table) {
    // Build the topic name that Debezium would use for a change of this table.
    String topic = topicPrefix + "." + table.schema() + "." + table.table();
    ChangeSchemas schemas = ChangeSchemas.of(message, topic);
    known.add(new Known(message, topicPrefix, table, schemas));
    return schemas;
  }

  int size() {
    return known.entries().length;
  }
}
