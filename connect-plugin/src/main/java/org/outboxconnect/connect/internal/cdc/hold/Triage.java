package org.outboxconnect.connect.internal.cdc.hold;

import static org.outboxconnect.records.internal.row.Column.AGGREGATE_ID;
import static org.outboxconnect.records.internal.row.Column.AGGREGATE_TYPE;

import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.config.AbstractConfig;
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;
import org.outboxconnect.connect.internal.cdc.change.ChangeInspector;
import org.outboxconnect.connect.internal.cdc.store.HeldState;
import org.outboxconnect.connect.internal.delivery.TopicWatch;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.records.internal.guard.RowRules;
import org.outboxconnect.records.internal.guard.RuleSettings;
import org.outboxconnect.records.internal.guard.Violation;
import org.outboxconnect.smt.OutboxGuard;
import org.outboxconnect.smt.internal.plugin.RecordHeaders;

/**
 * Decides whether an event can be sent now, or has to be held. To <i>hold</i> an event is to list
 * its row, so that the relay sends it later, for example once its topic is available. An invalid
 * event is <i>parked</i>, which means that it is held until an operator retries or discards it.
 *
 * <p>This class checks the event's topic. It also applies the validation rules of the SMT {@code
 * OutboxGuard} inside the task, before the event reaches that SMT.
 */
public final class Triage {

  private final RowRules rules;
  private final TopicWatch topics;
  private final ChangeInspector inspector = new ChangeInspector();

  /**
   * The topics whose records Kafka has refused repeatedly. All events of such a topic wait behind
   * one parked event, until that event is delivered or an operator discards it.
   */
  private Set<String> parkedTopics = Set.of();

  public Triage(ConnectorModel connector, TopicWatch topics) {
    Map<String, String> guard = connector.transform("OutboxGuard").orElseThrow().settings();
    this.rules =
        RuleSettings.of(
            new AbstractConfig(new OutboxGuard<>().config(), guard, false),
            connector.quarantineTopic());
    this.topics = topics;
  }

  TopicWatch topics() {
    return topics;
  }

  void parkTopics(Set<String> all) {
    parkedTopics = all;
  }

  /**
   * Hashes the aggregate's type and ID, with FNV-1a followed by a step that mixes the bits. The
   * hash is stored in the database, so the algorithm must never change.
   */
  static long aggregateHash(CdcEvent event) {
    long hash = 0xcbf29ce484222325L;
    String text = event.row().textIfAny(AGGREGATE_TYPE) + " " + event.row().textIfAny(AGGREGATE_ID);
    for (int i = 0; i < text.length(); i++) {
      hash = (hash ^ text.charAt(i)) * 0x100000001b3L;
    }
    hash = (hash ^ (hash >>> 33)) * 0xff51afd7ed558ccdL;
    return hash ^ (hash >>> 33);
  }

  /** Decides whether to send or hold an event, assuming that its aggregate has no held events. */
  Decision decide(CdcEvent event) {
    Decision decision = decideDespiteHeldTopic(event);
    boolean isTopicParked =
        !parkedTopics.isEmpty() && !event.isTest() && parkedTopics.contains(event.destination());
    return decision instanceof Decision.Send && isTopicParked ? Decision.QUEUE : decision;
  }

  /**
   * Decides like {@link #decide}, but does not hold an event merely because its topic is in {@link
   * #parkedTopics}.
   *
   * <p>Suppose that the events of a topic wait until the parked event B is delivered. If that rule
   * also applied to B, or to an earlier event of B's aggregate, B could never be sent, and the
   * topic would wait forever. Use this method for any event that may be B or such an earlier event.
   */
  Decision decideDespiteHeldTopic(CdcEvent event) {
    if (!event.isCarried()) {
      return Decision.park(Violation.NOT_CARRIED);
    }
    Violation violation =
        rules.brokenBy(event.row(), event.format(), new RecordHeaders(event.notes()));
    if (violation != null) {
      return Decision.park(violation);
    } else if (event.isTest()) {
      // A test event, which outboxctl writes to check the pipeline, never waits for its topic. If
      // the topic is unavailable, the task later skips the event and reports that it did so.
      return Decision.SEND;
    }
    return switch (topics.access(event.destination()).accessFor(event, inspector)) {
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
