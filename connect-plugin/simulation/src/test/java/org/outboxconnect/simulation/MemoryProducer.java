package org.outboxconnect.simulation;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.SimulatedTask;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.ChangeInspector;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.delivery.worker.ProducerLink;
import org.outboxconnect.relay.internal.kafka.TopicFacts.Access;

/**
 * A task's producer, and how Connect derives offsets from it. Each partition keeps its order, and
 * an acknowledgment arrives some time after its record. It goes on sending after a refusal.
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
    final TopicPartition partition;
    final String topic;
    State state = State.QUEUED;

    Sent(SourceRecord record, TopicPartition partition) {
      this.record = record;
      this.partition = partition;
      this.topic = partition.topic();
    }
  }

  private final MemoryBroker broker;
  private final Schedule schedule;
  private final Ledger ledger;
  private int taskNumber;
  private final ChangeInspector inspector;
  private final ProducerLink link;
  private final boolean isTransactional;
  private final Deque<Sent> records = new ArrayDeque<>();
  private SimulatedTask task;
  private int splits;
  private int refusals;

  /** How many unsent events fit the buffer. Heartbeats are too small to count. */
  int capacity = Integer.MAX_VALUE;

  MemoryProducer(
      MemoryBroker broker,
      Schedule schedule,
      Ledger ledger,
      ChangeInspector inspector,
      ProducerLink link,
      boolean isTransactional) {
    this.broker = broker;
    this.schedule = schedule;
    this.ledger = ledger;
    this.inspector = inspector;
    this.link = link;
    this.isTransactional = isTransactional;
  }

  void reportTo(SimulatedTask started) {
    task = started;
    this.taskNumber = ledger.taskStarted();
  }

  String topicOf(SourceRecord record) {
    return inspector.topic(record);
  }

  boolean isMissing(SourceRecord record) {
    return broker.is(topicOf(record), Access.MISSING);
  }

  boolean isFull() {
    return capacity < Integer.MAX_VALUE
        && records.stream()
                .filter(
                    sent -> sent.state == State.QUEUED && !ChangeEvents.isHeartbeat(sent.record))
                .count()
            >= capacity;
  }

  boolean isDenied(SourceRecord record) {
    return broker.is(topicOf(record), Access.DENIED);
  }

  void send(SourceRecord record) {
    String key = (String) Wire.column(record, "aggregate_id");
    records.add(new Sent(record, broker.partitionOf(inspector.topic(record), key)));
    schedule.note("send " + nameOf(record));
    if (!ChangeEvents.isHeartbeat(record)) {
      ledger.sent(record, taskNumber);
    }
  }

  String nameOf(SourceRecord record) {
    return ChangeEvents.isHeartbeat(record) ? "heartbeat" : "#" + Event.numberOf(record);
  }

  boolean hasFailed() {
    return refusals > 0;
  }

  boolean isStalled() {
    return records.stream()
        .anyMatch(sent -> sent.state == State.QUEUED && broker.isStalled(sent.partition));
  }

  boolean isEmpty() {
    return records.isEmpty();
  }

  boolean awaitsNothingFromKafka() {
    State done = isTransactional ? State.APPENDED : State.ACKNOWLEDGED;
    return records.stream().allMatch(sent -> sent.state == done);
  }

  double metric(String name) {
    return switch (name) {
      case "record-error-total" -> refusals;
      case "batch-split-total" -> splits;
      case "buffer-available-bytes" -> {
        // The task's thread reads this while it waits for the outcome of a record.
        if (schedule.chance(50)) {
          transmit();
        }
        yield 0;
      }
      default -> 0;
    };
  }

  /** Lets one partition's next record reach the broker. */
  void transmit() {
    nextOfAnyPartition(sent -> sent.state == State.QUEUED && !broker.isStalled(sent.partition))
        .ifPresent(this::appendUnlessBatchIsTooLarge);
  }

  /** Before Kafka 4.2, the producer splits such a batch endlessly. */
  private void appendUnlessBatchIsTooLarge(Sent first) {
    long batch =
        records.stream()
            .filter(sent -> sent.state == State.QUEUED && sent.partition.equals(first.partition))
            .count();
    if (batch > 1 && first.topic.equals(broker.topicWithLowLimit)) {
      splits += 50;
    } else {
      append(first);
    }
  }

  private void append(Sent sent) {
    Optional<Exception> refusal = broker.refusal(sent.topic, Wire.column(sent.record, "payload"));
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
    refusals++;
    link.failed(refusal.get(), sent.topic);
    boolean isUnpredictable =
        !(refusal.get() instanceof RecordTooLargeException)
            && !ChangeEvents.isHeartbeat(sent.record);
    if (isUnpredictable && !isTransactional && !task.isAlone(sent.record)) {
      ledger.refusedUnexpectedly(sent.record);
    }
  }

  private void publish(Sent sent) {
    if (!ChangeEvents.isHeartbeat(sent.record)) {
      schedule.note("deliver " + nameOf(sent.record));
      ledger.delivered(sent.record);
    }
  }

  void acknowledge() {
    if (!isTransactional) {
      nextOfAnyPartition(sent -> sent.state == State.APPENDED)
          .ifPresent(sent -> {
            sent.state = State.ACKNOWLEDGED;
            report(sent);
          });
    }
  }

  private void report(Sent sent) {
    task.commitRecord(sent.record, new RecordMetadata(sent.partition, 0, 0, 0, 0, 0));
  }

  private Optional<Sent> nextOfAnyPartition(Predicate<Sent> isCandidate) {
    List<Sent> candidates =
        records.isEmpty() ? List.of() : records.stream().filter(isCandidate).toList();
    if (candidates.isEmpty()) {
      return Optional.empty();
    }
    TopicPartition partition = schedule.oneOf(candidates).partition;
    return candidates.stream().filter(sent -> sent.partition.equals(partition)).findFirst();
  }

  /** The offset up to which every record is acknowledged, if that has advanced. */
  Optional<Position> takeOffset() {
    SourceRecord last = null;
    while (!records.isEmpty() && records.getFirst().state == State.ACKNOWLEDGED) {
      last = records.removeFirst().record;
    }
    return Optional.ofNullable(last)
        .map(record -> Position.of(new HashMap<>(record.sourceOffset())));
  }

  /** Makes the records visible if all are appended, and returns the transaction's offset. */
  Optional<Position> commitTransaction() {
    if (!records.stream().allMatch(sent -> sent.state == State.APPENDED)) {
      return Optional.empty();
    }
    for (Sent sent : records) {
      publish(sent);
      sent.state = State.ACKNOWLEDGED;
      report(sent);
    }
    return takeOffset();
  }
}
