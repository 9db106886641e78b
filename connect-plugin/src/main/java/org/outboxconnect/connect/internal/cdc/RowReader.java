package org.outboxconnect.connect.internal.cdc;

import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.time.OffsetDateTime;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;

/**
 * Reads fallback rows as the change records that Debezium makes of an insert, so that the SMT chain
 * gives the same bytes. A column whose type no outbox column has becomes text.
 */
final class RowReader {

  private static final String TIMESTAMP = "io.debezium.time.ZonedTimestamp";
  private static final Schema SOURCE =
      SchemaBuilder.struct()
          .name("io.debezium.connector.postgresql.Source")
          .field("connector", Schema.STRING_SCHEMA)
          .field("name", Schema.STRING_SCHEMA)
          .field("ts_ms", Schema.INT64_SCHEMA)
          .field("db", Schema.STRING_SCHEMA)
          .field("schema", Schema.STRING_SCHEMA)
          .field("table", Schema.STRING_SCHEMA)
          .build();

  private final Database database;
  private final CdcConfig config;

  /** The SMTs cache by the identity of a schema, so equal ones are shared. */
  private final Map<Schema, Schema> envelopes = new HashMap<>();

  RowReader(Database database, CdcConfig config) {
    this.database = database;
    this.config = config;
  }

  /** Returns the record of each flagged row that is still unpublished. */
  Map<Flag, SourceRecord> read(Flag.Table table, List<Flag> flags, Position position)
      throws SQLException {
    String topic = (config.topicPrefix() + "." + table.plainName()).replaceAll("[^\\w.-]", "_");
    Map<Flag, SourceRecord> records = new HashMap<>();
    for (Struct change :
        database.query(
            "SELECT * FROM %s WHERE id = ANY (?::uuid[]) AND published_at IS NULL"
                .formatted(table.quotedName()),
            row -> change(row, table, topic),
            (Object) flags.stream().map(Flag::id).toArray(String[]::new))) {
      Struct row = change.getStruct("after");
      for (Flag flag : flags) {
        if (flag.id().equals(row.get("id")) && flag.position() == row.getInt64("position")) {
          records.put(flag, new Flag.FlaggedRecord(record(topic, change, position), flag));
        }
      }
    }
    return records;
  }

  private SourceRecord record(String topic, Struct change, Position position) {
    Struct row = change.getStruct("after");
    Schema key =
        SchemaBuilder.struct()
            .name(topic + ".Key")
            .field("id", row.schema().field("id").schema())
            .build();
    return new SourceRecord(
        config.sourcePartition(),
        position.offset(),
        topic,
        null,
        key,
        new Struct(key).put("id", row.get("id")),
        change.schema(),
        change);
  }

  private Struct change(ResultSet row, Flag.Table table, String topic) throws SQLException {
    Schema envelope = envelopes.computeIfAbsent(envelope(row.getMetaData(), topic), same -> same);
    Struct after = new Struct(envelope.field("after").schema());
    for (Field column : after.schema().fields()) {
      after.put(column, value(row, column));
    }
    long now = System.currentTimeMillis();
    Struct source =
        new Struct(SOURCE)
            .put("connector", "postgresql")
            .put("name", config.topicPrefix())
            .put("ts_ms", now)
            .put("db", config.database())
            .put("schema", table.schema())
            .put("table", table.name());
    return new Struct(envelope)
        .put("after", after)
        .put("source", source)
        .put("op", "c")
        .put("ts_ms", now);
  }

  private static Schema envelope(ResultSetMetaData columns, String topic) throws SQLException {
    SchemaBuilder row = SchemaBuilder.struct().name(topic + ".Value").optional();
    for (int i = 1; i <= columns.getColumnCount(); i++) {
      SchemaBuilder type = type(columns.getColumnTypeName(i));
      boolean isRequired = columns.isNullable(i) == ResultSetMetaData.columnNoNulls;
      row.field(columns.getColumnName(i), (isRequired ? type : type.optional()).build());
    }
    Schema value = row.build();
    return SchemaBuilder.struct()
        .name(topic + ".Envelope")
        .version(2)
        .field("before", value)
        .field("after", value)
        .field("source", SOURCE)
        .field("op", Schema.STRING_SCHEMA)
        .field("ts_ms", Schema.OPTIONAL_INT64_SCHEMA)
        .build();
  }

  private static SchemaBuilder type(String name) {
    return switch (name) {
      case "uuid" -> SchemaBuilder.string().name("io.debezium.data.Uuid").version(1);
      case "json", "jsonb" -> SchemaBuilder.string().name("io.debezium.data.Json").version(1);
      case "timestamptz" -> SchemaBuilder.string().name(TIMESTAMP).version(1);
      case "int2", "smallserial" -> SchemaBuilder.int16();
      case "int4", "serial" -> SchemaBuilder.int32();
      case "int8", "bigserial" -> SchemaBuilder.int64();
      case "bool" -> SchemaBuilder.bool();
      case "bytea" -> SchemaBuilder.bytes();
      default -> SchemaBuilder.string();
    };
  }

  private static @Nullable Object value(ResultSet row, Field column) throws SQLException {
    int index = column.index() + 1;
    if (TIMESTAMP.equals(column.schema().name())) {
      OffsetDateTime time = row.getObject(index, OffsetDateTime.class);
      return time == null ? null : time.toInstant().toString();
    }
    return switch (column.schema().type()) {
      case STRING -> row.getString(index);
      case INT16 -> row.getObject(index, Short.class);
      default -> row.getObject(index);
    };
  }
}
