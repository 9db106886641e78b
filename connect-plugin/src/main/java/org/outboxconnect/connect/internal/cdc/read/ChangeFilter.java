package org.outboxconnect.connect.internal.cdc.read;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.CheckedStruct;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.ChangeInspector;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.config.Chain;
import org.outboxconnect.connect.internal.cdc.store.Catalog;
import org.outboxconnect.contract.internal.postgresql.OutboxChanges;
import org.outboxconnect.smt.internal.message.ConvertedMessage;
import org.outboxconnect.smt.internal.message.MessageChanges;
import org.outboxconnect.smt.internal.wal.LogicalMessage;
import org.outboxconnect.smt.internal.wal.MessageRow;

/**
 * Decides for each change from the slot whether the connector's chain of SMTs gets a record, and in
 * which form.
 */
final class ChangeFilter {

  private static final int MAX_CACHED = 10_000;

  enum Kind {
    EVENT,
    HEARTBEAT,
    OTHER_TABLE,
    NOT_A_ROW
  }

  /**
   * The cached classification of all changes whose values have the same Connect schema, that is, of
   * the changes to one table with one definition.
   *
   * @param envelope the Connect schema of the value in the records that the SMTs get
   * @param copyIn the ID of the transaction in which the table was found to be only a backup or an
   *     archive of an outbox, or 0. That result applies only to this transaction, because the table
   *     can become an outbox later without a change to its Connect schema
   */
  private record Verdict(Kind kind, Schema envelope, long copyIn) {}

  /**
   * The cached period in which logical decoding messages with one prefix belong to this connector.
   *
   * @param untilMicros the latest commit time at which a logical decoding message with a given
   *     prefix is still delivered
   * @param knownAtLsn {@code untilMicros} is up to date for the messages before this LSN, and may
   *     have to be read again for later messages
   */
  private record MessageWindow(double untilMicros, long knownAtLsn) {}

  private final Catalog catalog;
  private final boolean chainReadsMessages;
  private final boolean chainNeedsRawMessages;
  private final MessageChanges changes = new MessageChanges(CheckedStruct::new);
  private final IdentityHashMap<Schema, Verdict> verdicts = new IdentityHashMap<>();
  private final Map<String, MessageWindow> windows = new HashMap<>();

  ChangeFilter(Catalog catalog, CdcConfig config) {
    this.catalog = catalog;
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
   * @param outboxes the registered outboxes. Their rows always count as events, so that a row which
   *     lacks a column is rejected by the SMT {@code OutboxGuard} instead of being ignored.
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
      return new Verdict(Kind.NOT_A_ROW, envelope, 0);
    }
    List<String> columns =
        envelope.field("after").schema().fields().stream().map(Field::name).toList();
    String schema = change.getStruct("source").getString("schema");
    String table = change.getStruct("source").getString("table");
    if (!outboxes.contains(ChangeInspector.tableOf(change))) {
      if (!catalog.mayBeOutbox(schema, table, columns)) {
        return new Verdict(
            table.equals("outbox_heartbeat") ? Kind.HEARTBEAT : Kind.OTHER_TABLE, envelope, 0);
      } else if (catalog.isCopy(schema, table, transactionId)) {
        return new Verdict(Kind.OTHER_TABLE, envelope, transactionId);
      }
    }
    return new Verdict(Kind.EVENT, ChangeEvents.withOutboxColumns(envelope), 0);
  }

  /**
   * Returns the record that the SMTs get for a change. {@link #kindOf} must just have classified
   * that change as an event.
   */
  @SuppressWarnings("ReferenceEquality") // Uses ==, because equals compares every field.
  SourceRecord event(SourceRecord change) {
    Schema envelope = requireNonNull(verdicts.get(change.valueSchema())).envelope;
    return envelope == change.valueSchema() ? change : ChangeEvents.withEnvelope(change, envelope);
  }

  /**
   * Returns the record that the chain gets for a logical decoding message. Returns null if this
   * connector must not deliver the message, for example because the message belongs to another
   * relay's outbox.
   *
   * @param walEnd an LSN that the server had already reached before this call, and that lies after
   *     the record
   */
  @Nullable SourceRecord unlessForeignMessage(SourceRecord record, Position position, long walEnd)
      throws SQLException {
    Optional<LogicalMessage> message = LogicalMessage.forOutbox(record);
    if (message.isEmpty()) {
      return record;
    }
    String prefix = OutboxChanges.significantPart(message.get().prefix());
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
    // Convert the message to a row once, here. If it stayed a message, three later steps would each
    // have to parse it: the decision whether to hold it (Triage), the task's send queue (SendGate),
    // and the SMT OutboxMessage.
    Optional<MessageRow> event = chainNeedsRawMessages ? Optional.empty() : message.get().row();
    if (event.isPresent()) {
      return new ConvertedMessage(changes.changeOf(record, message.get(), event.get()));
    }
    return chainReadsMessages ? record : null;
  }

  private double messagesUntil(String prefix) throws SQLException {
    double until = catalog.messagesUntilMicros(prefix);
    // The time is negative only if the prefix names another relay's table. If the chain has the SMT
    // OutboxMessage, deliver all other messages, regardless of their commit time. That includes a
    // message whose prefix names no table. The SMT OutboxGuard then decides what happens to such a
    // message.
    return chainReadsMessages && until >= 0 ? Double.POSITIVE_INFINITY : until;
  }
}
