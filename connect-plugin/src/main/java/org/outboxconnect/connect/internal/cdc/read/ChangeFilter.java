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
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;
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
 * which form. A change is a row of a table or a logical decoding message.
 *
 * <p>Every slot receives every logical decoding message of the database, so this class has to
 * select the messages that belong to this connector. A message's prefix names its outbox. For each
 * prefix, the database supplies a <i>deadline</i>, which is the latest commit time at which a
 * message still counts as an event for this connector. For this connector's own outbox, the
 * deadline is infinite while {@code outbox_registry} says that the relay reads messages. For
 * another relay's outbox, the deadline is negative infinity, so no message counts.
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
   * The cached classification of a table's changes. The key of the cache is the Connect schema of a
   * change's value, which stays the same until the table's definition changes.
   *
   * @param envelope the Connect schema of the value in the records that the SMTs get
   * @param copyIn the ID of the transaction in which the table was found to be merely a copy of an
   *     outbox, such as a backup or an archive; 0 if the table is not a copy. A copy can become an
   *     outbox while its Connect schema stays the same, so a copy is classified again in each
   *     transaction
   */
  private record Verdict(Kind kind, Schema envelope, String table, long copyIn) {}

  /**
   * The cached deadline for the logical decoding messages with one prefix.
   *
   * @param untilMicros the deadline. A message that was committed later is not delivered
   * @param knownAtLsn an LSN that the server had reached before the deadline was read. The cached
   *     deadline is up to date for the messages before this LSN, but may have been extended for
   *     later messages. So before a message at or after this LSN is dropped as too late, the
   *     deadline is read again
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
   * @param outboxes the registered outboxes. Their rows count as events even if a column is
   *     missing. The SMT {@code OutboxGuard} then rejects the incomplete row, which would otherwise
   *     be silently ignored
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
      return new Verdict(Kind.NOT_A_ROW, envelope, "", 0);
    }
    List<String> columns =
        envelope.field("after").schema().fields().stream().map(Field::name).toList();
    String schema = change.getStruct("source").getString("schema");
    String table = change.getStruct("source").getString("table");
    String name = ChangeInspector.tableOf(change);
    if (!outboxes.contains(name)) {
      if (!catalog.mayBeOutbox(schema, table, columns)) {
        return new Verdict(
            table.equals("outbox_heartbeat") ? Kind.HEARTBEAT : Kind.OTHER_TABLE,
            envelope,
            name,
            0);
      } else if (catalog.isCopy(schema, table, transactionId)) {
        return new Verdict(Kind.OTHER_TABLE, envelope, name, transactionId);
      }
    }
    return new Verdict(Kind.EVENT, ChangeEvents.withOutboxColumns(envelope), name, 0);
  }

  /**
   * Returns the record that the SMTs get for a change. {@link #kindOf} must just have classified
   * that change as an event.
   */
  @SuppressWarnings("ReferenceEquality") // Uses ==, because equals compares every field.
  CdcEvent event(SourceRecord change) {
    Verdict verdict = requireNonNull(verdicts.get(change.valueSchema()));
    SourceRecord insert =
        verdict.envelope == change.valueSchema()
            ? change
            : ChangeEvents.withEnvelope(change, verdict.envelope);
    return new CdcEvent(insert, verdict.table, CdcEvent.Source.SLOT);
  }

  /**
   * Returns the record that the SMTs get for a logical decoding message. Returns null if this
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
    // have to parse it: the decision whether the event has to wait (Triage), the task's send queue
    // (SendGate), and the SMT OutboxMessage.
    Optional<MessageRow> event = chainNeedsRawMessages ? Optional.empty() : message.get().row();
    if (event.isPresent()) {
      return new ConvertedMessage(changes.changeOf(record, message.get(), event.get()));
    }
    return chainReadsMessages ? record : null;
  }

  private double messagesUntil(String prefix) throws SQLException {
    double until = catalog.messagesUntilMicros(prefix);
    // A connector that has the SMT OutboxMessage, which turns messages into rows, accepts messages
    // regardless of their commit time. That includes a message whose prefix names no table; the SMT
    // OutboxGuard decides what happens to such a message. The only exception is a prefix that names
    // another relay's table. Its deadline is negative and stays in force, so this connector never
    // delivers those messages.
    return chainReadsMessages && until >= 0 ? Double.POSITIVE_INFINITY : until;
  }
}
