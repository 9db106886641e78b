package org.outboxconnect.connect.internal.cdc;

import static java.util.Objects.requireNonNull;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.ChangeInspector;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.config.Problem;
import org.outboxconnect.connect.internal.cdc.config.Remedies;
import org.outboxconnect.connect.internal.cdc.hold.Culprit;
import org.outboxconnect.connect.internal.cdc.hold.Parking;
import org.outboxconnect.connect.internal.cdc.hold.Triage;
import org.outboxconnect.connect.internal.delivery.Delivery;
import org.outboxconnect.connect.internal.delivery.EventSource;
import org.outboxconnect.connect.internal.delivery.TopicWatch;
import org.outboxconnect.connect.internal.delivery.policy.Observation;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.relay.internal.engine.Refusal;
import org.outboxconnect.smt.internal.plugin.PayloadMarker;

/**
 * Lets a CDC task's {@link Delivery} get records from the task's {@link Relay}. The {@code Relay}
 * reads the slot, and adds the records to the task's send queue, the {@code SendGate}. The {@code
 * Delivery} hands the queued records to Connect and handles failed sends.
 *
 * <p>With {@code on.violation=park}, the connector <i>parks</i> an event that it cannot send: it
 * lists the event in the table {@code outbox_held}, and continues with other events.
 */
final class RelaySource implements EventSource {

  private static final long GATE_WAIT_MILLIS = 200;

  private record Running(Delivery delivery, TaskServices services, Relay relay) {}

  final ChangeInspector inspector = new ChangeInspector();
  volatile Remedies remedies;
  private final ConnectorModel connector;

  private final boolean parks;
  private final boolean mayReroute;
  private volatile @Nullable String rerouted;
  private volatile @Nullable Running running;

  RelaySource(CdcConfig config) {
    this.connector = new ConnectorModel(config.given());
    this.remedies = new Remedies(connector, true);
    this.parks = connector.parks();
    this.mayReroute = parks && !connector.hasOnlyKnownSmts();
  }

  /**
   * Creates the state for parking events. Returns null unless the connector is configured with
   * {@code on.violation=park}.
   */
  @Nullable Parking parking(Delivery delivery, Parking.Counters counters) {
    if (!parks) {
      return null;
    }
    TopicWatch topics =
        delivery
            .topics()
            .orElseThrow(() ->
                new Problem.Blocked(
                    new Problem(
                        connector.ruleKey("on.violation"),
                        "park needs OutboxInterceptor, which the task's producer has not loaded",
                        "list it in producer.override.interceptor.classes")));
    return new Parking(new Triage(connector, topics), delivery, counters);
  }

  /** Creates and returns the relay. The relay has not connected to the database yet. */
  Relay start(Delivery delivery, TaskServices services, SlotSession.Opener sessions) {
    Relay relay = new Relay(services, sessions);
    running = new Running(delivery, services, relay);
    return relay;
  }

  @Override
  public boolean fillGate() throws InterruptedException {
    Running task = running;
    if (rerouted != null) {
      throw new ConnectException(rerouted);
    } else if (task == null
        || !task.services.gate().awaitOpen(task.services.ticker().blockFor(GATE_WAIT_MILLIS))) {
      return false;
    } else if (task.services.gate().isEmpty()) {
      task.relay.fillGate(records -> admit(records, task.delivery));
    }
    return true;
  }

  /**
   * Returns the records to send, and throws if the converter cannot publish a payload.
   *
   * <p>The result contains all given records, except possibly <i>test events</i>, which {@code
   * outboxctl} writes to check delivery. A test event would block all other events if the producer
   * could not write to its topic. This method therefore leaves a test event out unless the producer
   * is known to be able to write to that topic.
   */
  private List<SourceRecord> admit(List<SourceRecord> records, Delivery delivery)
      throws InterruptedException {
    List<SourceRecord> admitted = new ArrayList<>(records.size());
    for (SourceRecord record : records) {
      if (record instanceof CdcEvent event) {
        if (event.isTest() && !delivery.admitsTestEvent(event)) {
          continue;
        } else if (!event.isCarried()) {
          throw PayloadMarker.unsupported(
              "event [%s]".formatted(inspector.eventId(event)), event.format());
        }
      }
      admitted.add(record);
    }
    return admitted;
  }

  /**
   * Receives the outcome of sending a record, and checks whether an SMT has routed the record to an
   * unexpected topic. A connector that parks events has to know each event's topic before the SMTs
   * run, so it cannot work with an SMT that reroutes records. If the connector parks events and the
   * record has reached an unexpected topic, the next call of {@link #fillGate} therefore fails the
   * task.
   *
   * <p>This method does not tell the relay that Kafka has acknowledged the record. Instead, the
   * relay gets a {@code Receipt} for each batch that it adds to the {@code SendGate}, and learns of
   * the acknowledgment from that receipt.
   */
  @Override
  public void settled(
      SourceRecord record, @Nullable RecordMetadata metadata, @Nullable Refusal refusal) {
    if (mayReroute
        && metadata != null
        && !ChangeEvents.isHeartbeat(record)
        && !metadata.topic().equals(inspector.topic(record))) {
      rerouted = remedies.rerouted(inspector.describe(record), metadata.topic());
    }
  }

  @Override
  public boolean resends() {
    return false;
  }

  @Override
  public Observation.Parking parkingOf(SourceRecord record) {
    return requireNonNull(running).relay.parkingOf(record);
  }

  @Override
  public void park(SourceRecord record, String cause, boolean isInChain) {
    requireNonNull(running).relay.park(record, Culprit.failedWith(cause));
  }

  @Override
  public void parkDropped(SourceRecord record) {
    requireNonNull(running).relay.park(record, Culprit.DROPPED);
  }

  @Override
  public String remedyAfterRefusal() {
    return remedies.afterRefusal();
  }

  /** Reports to the relay that Connect has stored offsets. Any thread may call it. */
  void commit() {
    Running task = running;
    if (task != null) {
      task.relay.commit();
    }
  }

  /**
   * Ends the session, and then releases the reader's lock.
   *
   * @param restart completes when the restart that the task may have requested is done
   */
  void close(CompletionStage<?> restart) {
    Running task = running;
    running = null;
    if (task == null) {
      return;
    }
    try {
      task.relay.close();
    } finally {
      if (task.delivery.hasRequestedRestart()) {
        task.services.lock().closeAfter(restart);
      } else {
        task.services.lock().close();
      }
    }
  }
}
