package org.outboxconnect.connect.internal.cdc;

import static java.util.Objects.requireNonNull;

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
import org.outboxconnect.smt.internal.message.ConvertedMessage;
import org.outboxconnect.smt.internal.message.MessageChanges;
import org.outboxconnect.smt.internal.wal.LogicalMessage;
import org.outboxconnect.smt.internal.wal.MessageRow;

/** Decides what the SMT chain gets for each change. */
final class ChangeFilter {

  private static final List<String> EVENT_COLUMNS =
      List.of("id", "aggregate_type", "aggregate_id", "event_type", "payload", "headers");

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
   * What is known about the changes that have one schema.
   *
   * @param envelope the schema that the chain gets
   * @param copyIn the transaction in which the table was a copy of an outbox, or 0. It can become
   *     an outbox later without a change to its schema
   */
  private record Verdict(Kind kind, Schema envelope, long copyIn) {}

  /**
   * @param untilMicros the latest commit time of a message to deliver
   * @param knownAtLsn the answer holds for messages before this LSN
   */
  private record MessageWindow(double untilMicros, long knownAtLsn) {}

  private final CdcConnection database;
  private final CdcConfig config;
  private final Lookalikes lookalikes;
  private final boolean chainReadsMessages;
  private final boolean chainNeedsRawMessages;
  private final MessageChanges changes = new MessageChanges(CheckedStruct::new);
  private final IdentityHashMap<Schema, Verdict> verdicts = new IdentityHashMap<>();
  private final Map<String, MessageWindow> windows = new HashMap<>();

  ChangeFilter(CdcConnection database, CdcConfig config) {
    this.database = database;
    this.config = config;
    this.lookalikes = new Lookalikes(database, config);
    Chain chain = new Chain(config.given());
    this.chainReadsMessages = chain.readsMessages();
    this.chainNeedsRawMessages = chain.needsRawMessages();
  }

  /** Whether this is the first record of a table, or the first after its definition changed. */
  boolean isNew(SourceRecord record) {
    return !verdicts.containsKey(record.valueSchema());
  }

  /**
   * Classifies a change.
   *
   * @param outboxes the registered ones, whose rows must fail in the guard if they lack a column
   */
  Kind kindOf(SourceRecord record, Position position, List<String> outboxes)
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

  private Verdict classify(SourceRecord record, long transactionId, List<String> outboxes)
      throws SQLException, InterruptedException {
    Schema envelope = record.valueSchema();
    if (!(record.value() instanceof Struct change) || envelope.field("after") == null) {
      return new Verdict(Kind.NOT_A_ROW, envelope, 0);
    }
    List<String> columns =
        envelope.field("after").schema().fields().stream().map(Field::name).toList();
    String schema = change.getStruct("source").getString("schema");
    String table = change.getStruct("source").getString("table");
    if (!outboxes.contains(tableOf(change))) {
      if (!columns.containsAll(EVENT_COLUMNS)
          || lookalikes.isAdopted(schema, table, columns.contains("position"))) {
        return new Verdict(
            table.equals("outbox_heartbeat") ? Kind.HEARTBEAT : Kind.OTHER_TABLE, envelope, 0);
      } else if (lookalikes.isCopy(schema, table, transactionId)) {
        return new Verdict(Kind.OTHER_TABLE, envelope, transactionId);
      }
    }
    return new Verdict(Kind.EVENT, ChangeEvents.withOutboxColumns(envelope), 0);
  }

  /** The record that the chain gets for a change that {@link #kindOf} has just called an event. */
  @SuppressWarnings("ReferenceEquality") // comparing schemas field by field is slow
  SourceRecord event(SourceRecord change) {
    Schema envelope = requireNonNull(verdicts.get(change.valueSchema())).envelope;
    return envelope == change.valueSchema() ? change : ChangeEvents.withEnvelope(change, envelope);
  }

  static String tableOf(Struct change) {
    Struct source = change.getStruct("source");
    return source.getString("schema") + "." + source.getString("table");
  }

  @SuppressWarnings("ReferenceEquality") // only this class has that schema
  static boolean isHeartbeat(SourceRecord record) {
    return record.valueSchema() == HEARTBEAT_VALUE;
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
    // Converted here, because the rules, the send gate and the SMT would each parse it.
    Optional<MessageRow> event = chainNeedsRawMessages ? Optional.empty() : message.get().row();
    if (event.isPresent()) {
      return new ConvertedMessage(changes.changeOf(record, message.get(), event.get()));
    }
    return chainReadsMessages ? record : null;
  }

  private double messagesUntil(String prefix) throws SQLException {
    double until = Double.NEGATIVE_INFINITY;
    for (String home : database.homes()) {
      double ofHome =
          database.one(
              "SELECT coalesce(date_part('epoch', %s.outbox_cdc_messages_until(?::text, ?::text, ?::text)), 0) * 1e6"
                  .formatted(home),
              row -> row.getDouble(1),
              config.slot(),
              config.publication(),
              prefix);
      until = Math.max(until, ofHome);
    }
    // With OutboxMessage in the chain, the guard decides about a prefix that names no table.
    return chainReadsMessages && until >= 0 ? Double.POSITIVE_INFINITY : until;
  }
}
