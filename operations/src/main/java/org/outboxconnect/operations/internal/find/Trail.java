package org.outboxconnect.operations.internal.find;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.internal.RecordIds;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.contract.internal.HeaderNames;
import org.outboxconnect.operations.internal.undelivered.Value;

/** What the search has found out about one event. */
final class Trail {

  /** The most copies with one key and event type that are shown. */
  private static final int MAX_COPIES = 20;

  /** The most records with one ID that are followed. */
  private static final int MAX_RECORDS = 1000;

  /** The event's ID, or the position of a record that has none. */
  final String id;

  final List<Step> inOutbox = new ArrayList<>();
  final List<Copy> copies = new ArrayList<>();
  final List<Step> atConsumers = new ArrayList<>();

  /** The topics that the event's rows name. */
  final Set<String> topics = new TreeSet<>();

  /** Why a copy is missing; null if none is, or if the outbox explains its absence. */
  @Nullable Step missingCopy;

  @Nullable Instant createdAt;
  @Nullable String key;
  @Nullable String eventType;
  @Nullable String traceId;
  @Nullable Value payload;
  long omittedCopies;

  Trail(String id) {
    this.id = id;
  }

  /** Adds a record of this event, unless an overlapping period has already supplied it. */
  void add(ConsumerRecord<byte[], byte[]> record, boolean withPayload) {
    Copy copy = Copy.of(record);
    if (copies.isEmpty()) {
      key = record.key() == null ? null : Envelope.aggregateIdOf(record.key());
      eventType = Copy.text(record.headers(), HeaderNames.EVENT_TYPE);
      noteTrace(Copy.text(record.headers(), HeaderNames.TRACEPARENT));
      payload = withPayload ? Value.of(record.value()) : null;
    }
    if (copies.contains(copy)) {
      return;
    }
    if (copies.stream().filter(copy::matches).count() >= MAX_COPIES) {
      omittedCopies++;
    } else if (copies.size() < MAX_RECORDS) {
      copies.add(copy);
    } else {
      String why =
          "only the first %d records with this ID were followed. [Hint: search with --key]"
              .formatted(MAX_RECORDS);
      missingCopy = new Step(null, "kafka", null, Step.State.UNKNOWN, null, null, why, null);
    }
  }

  /** Returns a step with its record's key and event type, if other records share the ID. */
  Step naming(Copy copy, Step step) {
    return copies.stream().allMatch(copy::matches) ? step : step.about(copy.keyAndType());
  }

  /** Takes the trace ID from a W3C header {@code traceparent}. */
  void noteTrace(@Nullable String traceparent) {
    if (traceparent != null && traceparent.matches("\\p{XDigit}{2}-\\p{XDigit}{32}-.*")) {
      traceId = traceparent.substring(3, 35);
    }
  }

  /** The IDs under which an inbox can know the event, if it went to one of these topics. */
  List<UUID> inboxIdsIn(Collection<String> candidates) {
    if (!id.matches(Query.UUID_FORM)) {
      return List.of();
    }
    UUID eventId = UUID.fromString(id);
    return Stream.concat(
            Stream.of(eventId), candidates.stream().map(topic -> RecordIds.inTopic(topic, eventId)))
        .toList();
  }

  /** The time by which the events of a key are sorted. */
  Instant time() {
    if (createdAt != null) {
      return createdAt;
    }
    return copies.isEmpty() ? Instant.EPOCH : copies.getFirst().time();
  }

  /** Whether Kafka or a consumer has had the event. */
  boolean hasLeft() {
    return !copies.isEmpty() || !atConsumers.isEmpty();
  }

  boolean isFound() {
    return hasLeft() || inOutbox.stream().anyMatch(step -> step.state() != Step.State.ABSENT);
  }

  List<Step> steps() {
    List<Step> steps = new ArrayList<>(inOutbox);
    List<Copy> earlier = new ArrayList<>();
    for (Copy copy : copies.stream().sorted(Comparator.comparing(Copy::time)).toList()) {
      boolean isFirst =
          earlier.stream()
              .noneMatch(other -> other.topic().equals(copy.topic()) && other.matches(copy));
      steps.add(naming(copy, copy.toStep(isFirst)));
      earlier.add(copy);
    }
    Optional.ofNullable(missingCopy).ifPresent(steps::add);
    steps.addAll(atConsumers);
    return steps;
  }
}
