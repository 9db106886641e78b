package org.outboxconnect.operations.internal.find;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import java.math.BigInteger;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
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
 */
final class FailureTopics {

  private static final List<String> PREFIXES = List.of("kafka_dlt-original-", "kafka_original-");

  private static final Pattern DEAD = Pattern.compile("(?i).*[-._](dlt|dlq|dead[-._]?letters?)");

  /** The position of a copy, and the group that has failed on it. */
  private record Failure(String position, String group) {}

  private final Map<Failure, Step> furthest = new HashMap<>();
  private final Set<String> positions = new HashSet<>();

  /** Reads the listeners' topics from the earliest copy on. */
  void read(Context context, Coverage coverage, Set<String> visibleTopics, List<Copy> copies)
      throws ExecutionException, InterruptedException {
    Set<String> topics = new TreeSet<>();
    visibleTopics.stream()
        .filter(name -> ExplicitTopics.isForFailures(name) || DEAD.matcher(name).matches())
        .filter(name -> copies.stream().anyMatch(copy -> name.startsWith(copy.topic())))
        .forEach(topics::add);
    if (topics.isEmpty()) {
      return;
    }
    copies.forEach(copy -> positions.add(copy.position()));
    Instant earliest = copies.stream().map(Copy::time).min(Instant::compareTo).orElseThrow();
    try (Consumer<byte[], byte[]> consumer = context.kafka().consumer(KafkaSearch.SETTINGS)) {
      PeriodReader reader = new PeriodReader(context, coverage);
      Period later = new Period(Period.after(earliest).since(), null);
      reader.read(consumer, partitionsOf(consumer, topics), later, this::visit);
    }
  }

  private static List<TopicPartition> partitionsOf(
      Consumer<byte[], byte[]> consumer, Set<String> topics) {
    return topics.stream()
        .flatMap(topic -> Kafka.partitions(consumer, topic).stream())
        .collect(Collectors.toCollection(ArrayList::new));
  }

  private void visit(ConsumerRecord<byte[], byte[]> record) {
    Headers headers = record.headers();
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

  /** Returns the dead letter of these copies if a group has given up each of them. */
  Optional<Step> deadLetterOfAll(String group, List<Copy> copies) {
    boolean areAllDead =
        copies.stream()
            .map(copy -> furthest.get(new Failure(copy.position(), group)))
            .allMatch(step -> step != null && step.state() == Step.State.DEAD_LETTER);
    return areAllDead ? of(group, copies) : Optional.empty();
  }

  /** Returns the groups that have moved one of these copies. A record can lack the group's name. */
  List<String> groups(List<Copy> copies) {
    return furthest.keySet().stream()
        .map(Failure::group)
        .filter(group -> of(group, copies).isPresent())
        .toList();
  }
}
