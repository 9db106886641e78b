package org.outboxconnect.connect.internal.cdc.change;

import static java.util.Objects.requireNonNull;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.CheckedStruct;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.config.Problem;

/**
 * Creates each {@link CdcEvent}, and the change event in Debezium's format for a row that comes
 * from a table.
 *
 * <p>The change events contain only the fields that the SMTs read. That is enough for the SMTs to
 * produce the same bytes as from Debezium's own change events.
 */
public final class ChangeEvents {

  private static final Schema SOURCE =
      SchemaBuilder.struct()
          .name("io.debezium.connector.postgresql.Source")
          .field("connector", Schema.STRING_SCHEMA)
          .field("name", Schema.STRING_SCHEMA)
          .field("ts_ms", Schema.INT64_SCHEMA)
          .field("db", Schema.STRING_SCHEMA)
          .field("schema", Schema.STRING_SCHEMA)
          .field("table", Schema.STRING_SCHEMA)
          .field("txId", Schema.OPTIONAL_INT64_SCHEMA)
          .field("lsn", Schema.OPTIONAL_INT64_SCHEMA)
          .build();

  private static final Schema HEARTBEAT_KEY =
      SchemaBuilder.struct()
          .name("io.debezium.connector.common.ServerNameKey")
          .version(1)
          .field("serverName", Schema.STRING_SCHEMA)
          .build();
  private static final Schema HEARTBEAT_VALUE =
      SchemaBuilder.struct()
          .name("io.debezium.connector.common.Heartbeat")
          .version(1)
          .field("ts_ms", Schema.INT64_SCHEMA)
          .build();

  /**
   * A database table, together with the Connect schema of its change events ({@code envelope}).
   * Reuse the instance while the table's definition is unchanged, because the SMTs keep caches
   * whose key is the {@code Schema} instance.
   */
  public record Table(
      String schema,
      String name,
      String outbox,
      String topic,
      Schema envelope,
      StoredRow.Layout layout) {}

  private final Map<String, String> partition;
  private final String topicPrefix;
  private final String heartbeatTopic;
  private final String database;
  private final CdcConfig config;
  private final EventSettings settings;
  private final @Nullable FinishedRecords finished;

  public ChangeEvents(CdcConfig config) {
    this.partition = config.sourcePartition();
    this.topicPrefix = config.topicPrefix();
    this.heartbeatTopic = config.heartbeatTopic();
    this.database = config.database();
    this.config = config;
    this.settings = new EventSettings(config);
    this.finished = FinishedRecords.of(config, settings);
  }

  /**
   * Creates the {@link Table} for a database table with these columns.
   *
   * @param types the column types, in the order of a row's values
   * @throws Problem.Blocked if an outbox's records would differ from those that Debezium produces
   */
  public Table table(
      String schema, String name, Map<String, ColumnType> types, Map<String, Column> columns) {
    List<Problem> problems = RoutedColumns.problems(config, schema + "." + name, types);
    if (types.containsKey("aggregate_type") && !problems.isEmpty()) {
      throw new Problem.Blocked(problems.get(0));
    }
    Map<String, Schema> schemas = new LinkedHashMap<>();
    types.forEach(
        (column, type) -> schemas.put(column, requireNonNull(columns.get(column)).schema(type)));
    String topic = String.join(".", topicPrefix, schema, name).replaceAll("[^\\w.-]", "_");
    SchemaBuilder fields = SchemaBuilder.struct().name(topic + ".Value").optional();
    schemas.forEach(fields::field);
    Schema row = fields.build();
    Schema envelope =
        SchemaBuilder.struct()
            .name(topic + ".Envelope")
            .version(2)
            .field("before", row)
            .field("after", row)
            .field("source", SOURCE)
            .field("op", Schema.STRING_SCHEMA)
            .field("ts_ms", Schema.OPTIONAL_INT64_SCHEMA)
            .build();
    return new Table(schema, name, schema + "." + name, topic, envelope, new StoredRow.Layout(row));
  }

  /** Returns the event of a change that the slot has streamed from this outbox. */
  public CdcEvent event(SourceRecord change, String outbox) {
    return new CdcEvent(change, outbox, null, settings);
  }

  /** Returns the event of a row whose content the slot has supplied. */
  public CdcEvent event(SourceRecord change, String outbox, RowKey key) {
    return new CdcEvent(withOffset(change, partition, new RunOffset()), outbox, key, settings);
  }

  public static SourceRecord withOffset(
      SourceRecord change, Map<String, ?> partition, Map<String, ?> offset) {
    return new SourceRecord(
        partition,
        offset,
        change.topic(),
        change.kafkaPartition(),
        change.keySchema(),
        change.key(),
        change.valueSchema(),
        change.value(),
        change.timestamp(),
        change.headers());
  }

  /** Creates the event of a row whose content was read from its table. */
  public CdcEvent storedRow(Table table, @Nullable Object[] values, RowKey key) {
    StoredRow row = new StoredRow(table, values);
    if (finished != null) {
      CdcEvent event = finished.eventOf(row, key);
      if (event != null) {
        return event;
      }
    }
    long millis = System.currentTimeMillis();
    Struct source =
        new CheckedStruct(SOURCE)
            .put("connector", "postgresql")
            .put("name", topicPrefix)
            .put("ts_ms", millis)
            .put("db", database)
            .put("schema", table.schema)
            .put("table", table.name);
    Struct change =
        new Struct(table.envelope)
            .put("after", row.toStruct())
            .put("op", "c")
            .put("source", source)
            .put("ts_ms", millis);
    SourceRecord insert =
        new SourceRecord(partition, new RunOffset(), table.topic, table.envelope, change);
    return new CdcEvent(insert, table.outbox, key, settings);
  }

  @SuppressWarnings(
      "ReferenceEquality") // Only this class creates records with that schema instance.
  public static boolean isHeartbeat(SourceRecord record) {
    return record.valueSchema() == HEARTBEAT_VALUE;
  }

  /** Creates a heartbeat record in the form of Debezium's own. */
  public SourceRecord heartbeat(Map<String, ?> offset) {
    return new SourceRecord(
        partition,
        offset,
        heartbeatTopic,
        0,
        HEARTBEAT_KEY,
        new Struct(HEARTBEAT_KEY).put("serverName", topicPrefix),
        HEARTBEAT_VALUE,
        new Struct(HEARTBEAT_VALUE).put("ts_ms", System.currentTimeMillis()));
  }
}
