package org.outboxconnect.operations.internal.find;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.server.Kafka;
import org.outboxconnect.relay.internal.engine.Partition;

/** Finds the copies of the events in Kafka. */
final class KafkaSearch {

  static final Map<String, Object> SETTINGS =
      Map.of(
          "fetch.max.bytes", 8 << 20, "max.poll.records", 10_000, "receive.buffer.bytes", 1 << 20);

  private final Context context;
  private final Query query;
  private final Outboxes outboxes;
  private final Trails trails;
  private final Coverage coverage;
  private final PeriodReader reader;
  private final Set<String> visibleTopics = new TreeSet<>();
  private final Set<String> topics = new TreeSet<>();
  private final List<Period> periods = new ArrayList<>();
  private boolean isSearched;

  KafkaSearch(Context context, Query query, Outboxes outboxes, Trails trails, Coverage coverage) {
    this.context = context;
    this.query = query;
    this.outboxes = outboxes;
    this.trails = trails;
    this.coverage = coverage;
    this.reader = new PeriodReader(context, coverage);
  }

  /** All topics that the principal may describe. */
  Set<String> visibleTopics() {
    return visibleTopics;
  }

  /** The topics to which the events may have gone. */
  Set<String> topics() {
    return topics;
  }

  /** Adds the copies to the trails. The inboxes can tell when a late event was delivered. */
  void readCopies(Inboxes inboxes) {
    topics.addAll(namedTopics());
    if (context.hasKafka()) {
      isSearched = coverage.attempt("Kafka", () -> search(inboxes));
    } else {
      coverage.omit("Kafka was not searched. [Hint: add --bootstrap-server]");
    }
  }

  /** The topics that the options or the rows name. */
  private Set<String> namedTopics() {
    String topic = query.topic();
    String type = query.aggregateType();
    if (topic != null) {
      return Set.of(topic);
    }
    Set<String> named = new HashSet<>();
    trails.allNamed().forEach(trail -> named.addAll(trail.topics));
    if (type != null) {
      outboxes.routings().forEach(routing -> named.add(routing.topicOf(type)));
      if (outboxes.hasExplicitTopics()) {
        coverage.omit(
            "Delivered events that name an explicit topic were not searched. [Hint: give that --topic]");
      }
    }
    return Set.copyOf(named);
  }

  private void search(Inboxes inboxes) throws ExecutionException, InterruptedException {
    visibleTopics.addAll(context.kafka().admin().listTopics().names().get());
    if (topics.isEmpty()) {
      visibleTopics.stream().filter(outboxes::maySendTo).forEach(topics::add);
    }
    try (Consumer<byte[], byte[]> consumer = context.kafka().consumer(SETTINGS)) {
      List<TopicPartition> partitions = new ArrayList<>();
      topics.forEach(topic -> partitions.addAll(partitionsOf(consumer, topic)));
      Period first = firstPeriod();
      read(consumer, partitions, first);
      if (query.id() != null && query.period().equals(Period.ALWAYS)) {
        for (Instant seen : lacksCopy() ? laterSightings(inboxes) : List.<Instant>of()) {
          if (lacksCopy() && periods.stream().noneMatch(period -> period.contains(seen))) {
            read(consumer, partitions, Period.before(seen));
          }
        }
      }
      if (query.id() == null || lacksCopy()) {
        reader.noteRemovedRecords(consumer, partitions, first);
      }
    }
  }

  /**
   * Reads an event's partitions from the end of the default period up to now, because a replay can
   * come at any time. Returns whether it has found further copies.
   */
  boolean readLaterCopies(Trail trail) {
    if (trail.copies.isEmpty()
        || !query.period().equals(Period.ALWAYS)
        || periods.isEmpty()
        || periods.getLast().until() == null) {
      return false;
    }
    int known = trail.copies.size();
    Period rest = new Period(periods.getLast().until(), null);
    List<TopicPartition> partitions =
        new ArrayList<>(trail.copies.stream().map(Copy::topicPartition).distinct().toList());
    coverage.attempt(
        "Kafka",
        () -> {
          try (Consumer<byte[], byte[]> consumer = context.kafka().consumer(SETTINGS)) {
            read(consumer, partitions, rest);
          }
        });
    return trail.copies.size() > known;
  }

  private boolean lacksCopy() {
    return trails.allNamed().stream().anyMatch(trail -> trail.copies.isEmpty());
  }

  private List<TopicPartition> partitionsOf(Consumer<byte[], byte[]> consumer, String topic) {
    List<TopicPartition> all =
        visibleTopics.contains(topic) ? Kafka.partitions(consumer, topic) : List.of();
    if (all.isEmpty()) {
      coverage.omit(
          "Topic %s does not exist, or may not be described. [Hint: check the name and the ACLs; --connect or --topic-pattern tells how topics are named]"
              .formatted(topic));
    }
    if (query.key() == null || query.allPartitions() || all.size() <= 1) {
      return all;
    }
    coverage.omit(
        "The other partitions of topic %s were not read. They have the key's records if the sender chose the partition, or if the topic once had fewer than %d. [Hint: add --all-partitions]"
            .formatted(topic, all.size()));
    return query.keyBytes().stream()
        .map(key -> new TopicPartition(topic, Partition.indexOf(key, all.size())))
        .distinct()
        .toList();
  }

  /** The period that the user has given. Its default starts when the event was written. */
  private Period firstPeriod() {
    Period given = query.period();
    if (query.id() == null || given.since() != null) {
      return given;
    }
    Optional<Period> usual =
        query
            .idTime()
            .or(() -> Optional.ofNullable(trails.allNamed().getFirst().createdAt))
            .map(Period::after);
    if (usual.isEmpty() || !given.contains(usual.get().start())) {
      return given;
    }
    return given.until() == null ? usual.get() : new Period(usual.get().since(), given.until());
  }

  /** The times at which the relay has marked the event, or a consumer has met it. */
  private List<Instant> laterSightings(Inboxes inboxes) {
    List<Instant> times = new ArrayList<>();
    for (Trail trail : trails.allNamed()) {
      for (Step step : trail.inOutbox) {
        if (step.state() == Step.State.RETAINED) {
          Optional.ofNullable(step.time()).ifPresent(times::add);
        }
      }
      for (Step step : inboxes.stepsUnder(trail.inboxIdsIn(topics))) {
        Optional.ofNullable(step.time()).ifPresent(times::add);
      }
    }
    return times.stream().sorted().toList();
  }

  private void read(
      Consumer<byte[], byte[]> consumer, List<TopicPartition> partitions, Period period)
      throws ExecutionException, InterruptedException {
    List<byte[]> keys = query.keyBytes();
    reader.read(consumer, partitions, period, record -> visit(record, keys));
    if (!partitions.isEmpty()) {
      periods.add(period);
    }
  }

  private void visit(ConsumerRecord<byte[], byte[]> record, List<byte[]> keys) {
    if (query.id() != null) {
      String id = Copy.eventIdOf(record.headers());
      Trail trail = id == null ? null : trails.named(id);
      if (trail != null) {
        trail.add(record, query.withPayload());
      }
    } else if (keys.stream().anyMatch(key -> Arrays.equals(key, record.key()))
        && query.period().contains(Instant.ofEpochMilli(record.timestamp()))) {
      String id = Copy.eventIdOf(record.headers());
      trails
          .ofRecord(id == null ? Copy.of(record).position() : id)
          .add(record, query.withPayload());
    }
  }

  /** Says why no copy of an event was found, unless its state in the outbox explains that. */
  void explainAbsence(Trail trail) {
    boolean isUnsent =
        trail.inOutbox.stream()
            .anyMatch(
                step -> step.state() != Step.State.RETAINED && step.state() != Step.State.ABSENT);
    if (!trail.copies.isEmpty() || isUnsent) {
      return;
    }
    String why;
    if (!isSearched) {
      why = "Kafka was not searched";
    } else if (periods.isEmpty()) {
      why = "no topic of the outbox could be read. [Hint: give --topic]";
    } else if (coverage.lacksDeletedRecords) {
      why =
          "no committed copy was found, but Kafka has deleted records of the searched period. [Hint: a dead-letter topic can still have it; give that as --topic]";
    } else if (periods.contains(Period.ALWAYS) && query.key() != null && !query.allPartitions()) {
      why = "the key's partition has no committed copy now. [Hint: add --all-partitions]";
    } else if (periods.contains(Period.ALWAYS)) {
      why =
          "the searched partitions have no committed copy now. [Hint: another --topic may have it]";
    } else {
      why =
          "the searched period has no committed copy. A late delivery, or a record with the application's own timestamp, lies outside it. [Hint: --since %s searches up to now; or give another --topic]"
              .formatted(Period.text(periods.getFirst().start()));
    }
    trail.missingCopy = new Step(null, "kafka", null, Step.State.UNKNOWN, null, null, why, null);
  }
}
