package org.outboxconnect.connect.internal.cdc;

import java.sql.SQLException;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.internal.message.LogicalMessage;
import org.outboxconnect.smt.OutboxMessage;

/** Decides what the SMT chain gets for each change. */
final class ChangeFilter {

  private static final List<String> EVENT_COLUMNS =
      List.of("id", "aggregate_type", "aggregate_id", "event_type", "payload", "headers");

  /**
   * The events of an adopted table arrive through its outbox. A publication of all tables has no
   * column lists, so there an outbox shows its position, unlike an archive of an adopted table.
   */
  private static final String LOOKALIKE =
      """
      SELECT EXISTS (
          SELECT FROM pg_trigger JOIN pg_class AS class ON class.oid = tgrelid JOIN pg_namespace AS home ON home.oid = relnamespace
          WHERE tgname = 'outbox_forward' AND nspname || '.' || relname = ?)
        OR NOT ? AND EXISTS (SELECT FROM pg_publication WHERE pubname = ?::name AND puballtables)
      """;

  private static final int MAX_CACHED = 10_000;
  private static final int MAX_PREFIX = 200; // longer than that of any table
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

  enum Kind {
    EVENT,
    HEARTBEAT,
    OTHER_TABLE,
    NOT_A_ROW
  }

  /**
   * @param untilMicros the latest commit time of a message to deliver
   * @param knownAtLsn the answer holds for messages before this LSN
   */
  private record MessageWindow(double untilMicros, long knownAtLsn) {}

  private final Database database;
  private final CdcConfig config;
  private final boolean chainReadsMessages;
  private final OutboxMessage<SourceRecord> messageToRow = new OutboxMessage<>();
  private final IdentityHashMap<Schema, Kind> kinds = new IdentityHashMap<>();
  private final Map<String, MessageWindow> windows = new HashMap<>();

  ChangeFilter(Database database, CdcConfig config) {
    this.database = database;
    this.config = config;
    this.chainReadsMessages = new Chain(config.given()).readsMessages();
  }

  /** Whether this is the first record of a table, or the first after its definition changed. */
  boolean isNew(SourceRecord record) {
    return !kinds.containsKey(record.valueSchema());
  }

  /**
   * A table with the event columns counts as an outbox, because the slot can still hold the events
   * of one that was dropped or renamed.
   *
   * @param outboxes the registered ones, whose rows must fail in the guard if they lack a column
   */
  Kind kindOf(SourceRecord record, List<String> outboxes) throws SQLException {
    Kind kind = kinds.get(record.valueSchema());
    if (kind == null) {
      if (kinds.size() > MAX_CACHED) {
        kinds.clear();
      }
      kind = classify(record, outboxes);
      kinds.put(record.valueSchema(), kind);
    }
    return kind;
  }

  private Kind classify(SourceRecord record, List<String> outboxes) throws SQLException {
    if (!(record.value() instanceof Struct change) || change.schema().field("after") == null) {
      return Kind.NOT_A_ROW;
    }
    List<String> columns =
        change.schema().field("after").schema().fields().stream().map(Field::name).toList();
    String table = tableOf(change);
    if (outboxes.contains(table)
        || (columns.containsAll(EVENT_COLUMNS) && !isLookalike(table, columns))) {
      return Kind.EVENT;
    }
    return table.endsWith(".outbox_heartbeat") ? Kind.HEARTBEAT : Kind.OTHER_TABLE;
  }

  private boolean isLookalike(String table, List<String> columns) throws SQLException {
    boolean hasPosition = columns.contains("position");
    return database
        .query(LOOKALIKE, row -> row.getBoolean(1), table, hasPosition, config.publication())
        .get(0);
  }

  static String tableOf(Struct change) {
    Struct source = change.getStruct("source");
    return source.getString("schema") + "." + source.getString("table");
  }

  /** The record that Debezium's own heartbeat would be. */
  SourceRecord heartbeat(Position position) {
    return new SourceRecord(
        config.sourcePartition(),
        position,
        config.heartbeatTopic(),
        0,
        HEARTBEAT_KEY,
        new Struct(HEARTBEAT_KEY).put("serverName", config.topicPrefix()),
        HEARTBEAT_VALUE,
        new Struct(HEARTBEAT_VALUE).put("ts_ms", System.currentTimeMillis()));
  }

  /**
   * Returns null for a message that is not this connector's to deliver.
   *
   * @param walEnd an LSN after the record that the server had reached before this call
   */
  @Nullable SourceRecord unlessForeignMessage(SourceRecord record, Position position, long walEnd)
      throws SQLException {
    Optional<LogicalMessage> message = LogicalMessage.forOutbox(record);
    if (message.isEmpty()) {
      return record;
    }
    String prefix = message.get().prefix();
    prefix = prefix.substring(0, Math.min(prefix.length(), MAX_PREFIX));
    MessageWindow window = windows.get(prefix);
    if (window == null
        || (position.commitMicros() > window.untilMicros && position.lsn() >= window.knownAtLsn)) {
      window = new MessageWindow(messagesUntil(prefix), walEnd);
      if (windows.size() > MAX_CACHED) {
        windows.clear();
      }
      windows.put(prefix, window);
    }
    if (position.commitMicros() > window.untilMicros) {
      return null;
    }
    if (chainReadsMessages) {
      return record;
    }
    SourceRecord row = messageToRow.apply(record);
    return row.equals(record) ? null : row; // unchanged if it holds no event
  }

  private double messagesUntil(String prefix) throws SQLException {
    double until = Double.NEGATIVE_INFINITY;
    for (String home : database.homes()) {
      double ofHome =
          database
              .query(
                  "SELECT coalesce(date_part('epoch', %s.outbox_cdc_messages_until(?::text, ?::text, ?::text)), 0) * 1e6"
                      .formatted(home),
                  row -> row.getDouble(1),
                  config.slot(),
                  config.publication(),
                  prefix)
              .get(0);
      until = Math.max(until, ofHome);
    }
    // With OutboxMessage in the chain, the guard decides about a prefix that names no table.
    return chainReadsMessages && until >= 0 ? Double.POSITIVE_INFINITY : until;
  }
}
