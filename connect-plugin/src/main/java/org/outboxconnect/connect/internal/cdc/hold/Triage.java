package org.outboxconnect.connect.internal.cdc.hold;

import static org.outboxconnect.records.internal.row.Column.AGGREGATE_ID;
import static org.outboxconnect.records.internal.row.Column.AGGREGATE_TYPE;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;
import org.outboxconnect.connect.internal.cdc.change.ChangeInspector;
import org.outboxconnect.connect.internal.cdc.change.PayloadFormats;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.store.HeldState;
import org.outboxconnect.connect.internal.delivery.TopicWatch;
import org.outboxconnect.contract.internal.TopicNaming;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.records.internal.guard.RowRules;
import org.outboxconnect.records.internal.guard.RuleSettings;
import org.outboxconnect.records.internal.guard.Violation;
import org.outboxconnect.smt.OutboxGuard;
import org.outboxconnect.smt.internal.plugin.PayloadMarker;
import org.outboxconnect.smt.internal.plugin.RecordHeaders;
import org.outboxconnect.smt.internal.row.CapturedRow;
import org.outboxconnect.smt.internal.row.OutboxTables;

/**
 * Decides whether an event can be sent now, or has to be held. To <i>hold</i> an event is to store
 * it in a table, from which the relay sends it later, for example once its topic is available. An
 * invalid event is <i>parked</i>, which means that it is held until an operator retries or discards
 * it.
 *
 * <p>This class checks the event's topic. It also applies the validation rules of the SMT {@code
 * OutboxGuard} inside the task, before the event reaches that SMT.
 */
public final class Triage {

  /** The record of an event, as the SMTs will receive it, and the row that it contains. */
  record Event(SourceRecord record, CapturedRow row) {

    /**
     * Hashes the aggregate's type and ID, with FNV-1a followed by a step that mixes the bits. The
     * hash is stored in the database, so the algorithm must never change.
     */
    long aggregateHash() {
      long hash = 0xcbf29ce484222325L;
      String text = row.textIfAny(AGGREGATE_TYPE) + " " + row.textIfAny(AGGREGATE_ID);
      for (int i = 0; i < text.length(); i++) {
        hash = (hash ^ text.charAt(i)) * 0x100000001b3L;
      }
      hash = (hash ^ (hash >>> 33)) * 0xff51afd7ed558ccdL;
      return hash ^ (hash >>> 33);
    }

    /**
     * Returns the event's ID. An event without a UUID gets a substitute, which is the same each
     * time that the slot redelivers it.
     */
    String id() {
      return UUID_TEXT.matcher(row.id()).matches()
          ? row.id()
          : UUID.nameUUIDFromBytes(position().identity().getBytes(StandardCharsets.UTF_8))
              .toString();
    }

    Position position() {
      return Position.of(record);
    }

    /** Whether the event was read from the outbox table, and so has no position in the slot. */
    boolean isFromTable() {
      return record instanceof CdcEvent event && event.source() == CdcEvent.Source.TABLE;
    }

    /** The event's outbox, as {@code schema.table}. */
    String table() {
      return ChangeInspector.tableOf((Struct) record.value());
    }
  }

  private static final Pattern UUID_TEXT =
      Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

  private final RowRules rules;
  private final TopicWatch topics;
  private final ChangeInspector inspector;
  private final PayloadFormats formats;
  private final OutboxTables tables = new OutboxTables();

  /**
   * The topics whose records Kafka has refused repeatedly. All events of such a topic wait behind
   * one parked event, until that event is delivered or an operator discards it.
   */
  private Set<String> parkedTopics = Set.of();

  public Triage(
      ConnectorModel connector,
      TopicWatch topics,
      ChangeInspector inspector,
      PayloadFormats formats) {
    Map<String, String> guard = connector.transform("OutboxGuard").orElseThrow().settings();
    this.rules =
        RuleSettings.of(
            new AbstractConfig(new OutboxGuard<>().config(), guard, false),
            connector.quarantineTopic());
    this.topics = topics;
    this.inspector = inspector;
    this.formats = formats;
  }

  TopicWatch topics() {
    return topics;
  }

  void parkTopics(Set<String> all) {
    parkedTopics = all;
  }

  /**
   * Adds the internal headers of {@link PayloadFormats}, such as the payload's format, to a record.
   * Call it once for each record, because the validation rules depend on those headers.
   */
  void note(SourceRecord record) {
    if (formats.isCarried(record)) {
      formats.note(record);
    }
  }

  /** Returns the record's event, or null if it has none, as a heartbeat does. */
  @Nullable Event eventOf(SourceRecord record) {
    return tables.insertedBy(record).map(row -> new Event(record, row)).orElse(null);
  }

  String topicOf(Event event) {
    return inspector.topic(event.record);
  }

  /** Decides whether to send or hold an event, assuming that its aggregate has no held events. */
  Decision decide(Event event) {
    Decision decision = decideDespiteHeldTopic(event);
    boolean isTopicParked =
        !parkedTopics.isEmpty() && !isTestEvent(event) && parkedTopics.contains(topicOf(event));
    return decision instanceof Decision.Send && isTopicParked ? Decision.QUEUE : decision;
  }

  private static boolean isTestEvent(Event event) {
    return TopicNaming.TEST_TYPE.equals(event.row.textIfAny(AGGREGATE_TYPE));
  }

  /**
   * Decides like {@link #decide}, but does not hold an event merely because its topic is in {@link
   * #parkedTopics}.
   *
   * <p>Suppose that the events of a topic wait until the parked event B is delivered. If that rule
   * also applied to B, or to an earlier event of B's aggregate, B could never be sent, and the
   * topic would wait forever. Use this method for any event that may be B or such an earlier event.
   */
  Decision decideDespiteHeldTopic(Event event) {
    if (!formats.isCarried(event.record)) {
      return Decision.park(Violation.NOT_CARRIED);
    }
    var headers = event.record.headers();
    Violation violation =
        rules.brokenBy(event.row, PayloadMarker.inRecord(headers), new RecordHeaders(headers));
    if (violation != null) {
      return Decision.park(violation);
    } else if (isTestEvent(event)) {
      // A test event, which outboxctl writes to check the pipeline, never waits for its topic. If
      // the topic is unavailable, the task later skips the event and reports that it did so.
      return Decision.SEND;
    }
    return switch (topics.access(topicOf(event)).accessFor(event.record, inspector)) {
      case DENIED ->
          Decision.awaitTopic(
              HeldState.TOPIC_DENIED,
              "the producer may not write to its topic. [Hint: grant it Write]");
      case MISSING ->
          Decision.awaitTopic(
              HeldState.TOPIC_MISSING, "its topic does not exist. [Hint: create it]");
      case UNAVAILABLE -> Decision.AWAIT_PARTITION;
      case EXISTS, UNKNOWN -> Decision.SEND;
    };
  }
}
