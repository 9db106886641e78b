package org.outboxconnect.operations.internal.find;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import java.math.BigInteger;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.outboxconnect.contract.internal.ExplicitTopics;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.server.Kafka;

/**
 * The records that listeners of Spring Kafka have moved to a retry or dead-letter topic, such as
 * {@code orders-dlt}. They are recognized by the original position in their headers, because a
 * record that is moved through the outbox gets a new event ID.
 *
 * <p>It also knows the records that an {@code InboxConsumer} has dead-lettered for a reused event
 * ID. After a discard, only the dead-letter topic shows that the ID's row is not theirs.
 */
final class FailureTopics {

  private static final List<String> PREFIXES = List.of("kafka_dlt-original-", "kafka_original-");

  private static final Pattern DEAD = Pattern.compile("(?i).*[-._](dlt|dlq|dead[-._]?letters?)");

  /** The position of a copy, and the group that has failed on it. */
  private record Failure(String position, String group) {}

  /** An event ID that a consumer has seen on records with different keys or types. */
  private record ReusedId(UUID id, String consumer) {}

  private final Map<Failure, Step> furthest = new HashMap<>();
  private final Set<Failure> deadLetters = new HashSet<>();
  private final Set<Failure> reuses = new HashSet<>();
  private final Set<ReusedId> reusedIds = new HashSet<>();
  private final Set<UUID> ids = new HashSet<>();
  private final Set<String> positions = new HashSet<>();

  /** Reads the retry and dead-letter topics that can have the copies, from the earliest one on. */
  void read(
      Context context,
      Coverage coverage,
      Set<String> visibleTopics,
      List<ConsumerInbox> inboxes,
      List<Copy> copies)
      throws ExecutionException, InterruptedException {
    Set<String> topics = new TreeSet<>();
    visibleTopics.stream()
        .filter(name -> ExplicitTopics.isForFailures(name) || DEAD.matcher(name).matches())
        .filter(name -> copies.stream().anyMatch(copy -> name.startsWith(copy.topic())))
        .forEach(topics::add);
    for (ConsumerInbox inbox : inboxes) {
      if (copies.stream().noneMatch(copy -> inbox.topics().contains(copy.topic()))) {
        continue;
      }
      if (visibleTopics.contains(inbox.deadLetterTopic())) {
        topics.add(inbox.deadLetterTopic());
      } else {
        coverage.omit(
            "Whether consumer %s has discarded a record with a reused event ID is unknown, because topic %s does not exist or may not be described."
                .formatted(inbox.consumer(), inbox.deadLetterTopic()));
      }
    }
    if (topics.isEmpty()) {
      return;
    }
    copies.forEach(copy -> positions.add(copy.position()));
    copies.forEach(copy -> ids.addAll(copy.inboxIds()));
    Instant earliest = copies.stream().map(Copy::time).min(Instant::compareTo).orElseThrow();
    try (Consumer<byte[], byte[]> consumer = context.kafka().consumer(KafkaSearch.SETTINGS)) {
      List<TopicPartition> partitions =
          topics.stream().flatMap(topic -> Kafka.partitions(consumer, topic).stream()).toList();
      new PeriodReader(context, coverage)
          .read(
              consumer, partitions, new Period(Period.after(earliest).since(), null), this::visit);
    }
  }

  private void visit(ConsumerRecord<byte[], byte[]> record) {
    Headers headers = record.headers();
    if (headers.lastHeader("inbox.dead.reason") != null) {
      noteDeadLetter(record);
    }
    String group = text(first(headers, "kafka_dlt-original-consumer-group"));
    boolean isDead = DEAD.matcher(record.topic()).matches();
    for (String prefix : PREFIXES) {
      String position =
          "%s:%s:%s"
              .formatted(
                  text(first(headers, prefix + "topic")),
                  number(first(headers, prefix + "partition")),
                  number(first(headers, prefix + "offset")));
      if (positions.contains(position)) {
        Step step =
            Step.ofConsumer(
                Instant.ofEpochMilli(record.timestamp()),
                group,
                isDead ? Step.State.DEAD_LETTER : Step.State.RETRYING,
                "in topic %s, partition %d, offset %d"
                    .formatted(record.topic(), record.partition(), record.offset()),
                null);
        furthest.merge(new Failure(position, group), step, FailureTopics::further);
      }
    }
  }

  private void noteDeadLetter(ConsumerRecord<byte[], byte[]> record) {
    Headers headers = record.headers();
    String consumer = text(first(headers, "inbox.dead.consumer"));
    boolean isReuse = "reused_id".equals(Copy.text(headers, "inbox.dead.reason"));
    String position =
        Stream.of("topic", "partition", "offset")
            .map(part -> text(first(headers, "inbox.dead." + part)))
            .collect(Collectors.joining(":"));
    if (positions.contains(position)) {
      (isReuse ? reuses : deadLetters).add(new Failure(position, consumer));
    }
    UUID id = Copy.of(record).inboxIds().getFirst();
    if (isReuse && ids.contains(id)) {
      reusedIds.add(new ReusedId(id, consumer));
    }
  }

  /**
   * Whether a consumer has failed on this copy, and another record has its event ID. A replay of
   * that record can then have inserted the ID's row.
   */
  boolean isContested(String consumer, Copy copy) {
    return deadLetters.contains(new Failure(copy.position(), consumer))
        && reusedIds.contains(new ReusedId(copy.inboxIds().getFirst(), consumer));
  }

  /** Whether a consumer has dead-lettered this copy because another record has its event ID. */
  boolean isReuse(String consumer, Copy copy) {
    return reuses.contains(new Failure(copy.position(), consumer));
  }

  /** A dead letter ends the retries. Otherwise, the later record is the further one. */
  private static Step further(Step one, Step other) {
    if (one.state() != other.state()) {
      return one.state() == Step.State.DEAD_LETTER ? one : other;
    }
    return one.isAfter(other) ? one : other;
  }

  /** Each move can add the headers again, and the first describes the original record. */
  private static byte[] first(Headers headers, String name) {
    Iterator<Header> all = headers.headers(name).iterator();
    return all.hasNext() ? requireNonNullElse(all.next().value(), new byte[0]) : new byte[0];
  }

  private static String text(byte[] value) {
    return new String(value, UTF_8);
  }

  private static String number(byte[] value) {
    return value.length == 0 ? "" : new BigInteger(value).toString();
  }

  /** Returns where a group has moved one of these copies. */
  Optional<Step> of(String group, List<Copy> copies) {
    return copies.stream()
        .flatMap(copy -> Stream.ofNullable(furthest.get(new Failure(copy.position(), group))))
        .reduce(FailureTopics::further);
  }

  /** Returns the groups that have moved one of these copies. A record can lack the group's name. */
  List<String> groups(List<Copy> copies) {
    return furthest.keySet().stream()
        .map(Failure::group)
        .filter(group -> of(group, copies).isPresent())
        .toList();
  }
}
