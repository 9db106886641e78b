package org.outboxconnect.simulation;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.ChangeInspector;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.delivery.SimulatedDelivery;

/**
 * A task's producer, and how Connect derives offsets from it. Each topic keeps its order, and an
 * acknowledgment arrives some time after its record. It goes on sending after a refusal.
 */
final class MemoryProducer {

  private enum State {
    QUEUED,
    APPENDED,
    ACKNOWLEDGED,
    REFUSED
  }

  private static final class Sent {
    final SourceRecord record;
    final String topic;
    State state = State.QUEUED;

    Sent(SourceRecord record, String topic) {
      this.record = record;
      this.topic = topic;
    }
  }

  private final MemoryBroker broker;
  private final Schedule schedule;
  private final Ledger ledger;
  private final ChangeInspector inspector;
  private final SimulatedDelivery delivery;
  private final boolean isTransactional;
  private final Deque<Sent> records = new ArrayDeque<>();

  MemoryProducer(
      MemoryBroker broker,
      Schedule schedule,
      Ledger ledger,
      ChangeInspector inspector,
      SimulatedDelivery delivery,
      boolean isTransactional) {
    this.broker = broker;
    this.schedule = schedule;
    this.ledger = ledger;
    this.inspector = inspector;
    this.delivery = delivery;
    this.isTransactional = isTransactional;
  }

  void send(SourceRecord record) {
    records.add(new Sent(record, inspector.topic(record)));
    schedule.note("send " + nameOf(record) + " with offset " + Position.of(record).commitLsn());
  }

  private String nameOf(SourceRecord record) {
    return ChangeEvents.isHeartbeat(record)
        ? "heartbeat"
        : "#" + Event.numberOf(inspector.eventId(record));
  }

  boolean hasFailed() {
    return records.stream().anyMatch(sent -> sent.state == State.REFUSED);
  }

  boolean isEmpty() {
    return records.isEmpty();
  }

  boolean isWaitingForTopic() {
    return records.stream()
        .anyMatch(sent -> sent.state == State.QUEUED && broker.isMissing(sent.topic));
  }

  /** Lets one topic's next record reach the broker. */
  void transmit() {
    nextOfAnyTopic(State.QUEUED)
        .filter(sent -> !broker.isMissing(sent.topic))
        .ifPresent(this::append);
  }

  private void append(Sent sent) {
    Object payload =
        ChangeInspector.field(ChangeInspector.field(sent.record.value(), "after"), "payload");
    Optional<Exception> refusal = broker.refusal(sent.topic, payload);
    if (refusal.isEmpty()) {
      sent.state = State.APPENDED;
      if (!isTransactional) {
        publish(sent);
      }
      return;
    }
    schedule.note(
        "refuse " + nameOf(sent.record) + " with " + refusal.get().getClass().getSimpleName());
    sent.state = State.REFUSED;
    delivery.refused(refusal.get(), sent.topic);
    boolean isUnpredictable = !(refusal.get() instanceof RecordTooLargeException);
    if (isUnpredictable && !isTransactional && !delivery.isAlone()) {
      ledger.refusedUnexpectedly(inspector.eventId(sent.record));
    }
  }

  private void publish(Sent sent) {
    if (!ChangeEvents.isHeartbeat(sent.record)) {
      schedule.note("deliver " + nameOf(sent.record));
      ledger.delivered(inspector.eventId(sent.record));
    }
  }

  void acknowledge() {
    if (!isTransactional) {
      nextOfAnyTopic(State.APPENDED)
          .ifPresent(
              sent -> {
                sent.state = State.ACKNOWLEDGED;
                delivery.acknowledged(sent.record, sent.topic);
              });
    }
  }

  private Optional<Sent> nextOfAnyTopic(State state) {
    List<Sent> candidates = records.stream().filter(sent -> sent.state == state).toList();
    if (candidates.isEmpty()) {
      return Optional.empty();
    }
    String topic = schedule.oneOf(candidates).topic;
    return candidates.stream().filter(sent -> sent.topic.equals(topic)).findFirst();
  }

  /** The offset up to which every record is acknowledged, if that has advanced. */
  Optional<Position> takeOffset() {
    Position offset = null;
    while (!records.isEmpty() && records.getFirst().state == State.ACKNOWLEDGED) {
      offset = Position.of(records.removeFirst().record);
    }
    return Optional.ofNullable(offset);
  }

  /** Makes the records visible if all are appended, and returns the transaction's offset. */
  Optional<Position> commitTransaction() {
    if (!records.stream().allMatch(sent -> sent.state == State.APPENDED)) {
      return Optional.empty();
    }
    for (Sent sent : records) {
      publish(sent);
      sent.state = State.ACKNOWLEDGED;
      delivery.acknowledged(sent.record, sent.topic);
    }
    return takeOffset();
  }
}
