package org.outboxconnect.operations.internal.audit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;
import static org.outboxconnect.operations.internal.audit.HashIndex.NONE;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.operations.internal.audit.Report.Example;
import org.outboxconnect.operations.internal.audit.Report.Kind;
import org.outboxconnect.operations.internal.audit.Rows.Flag;

/**
 * Runs one pass of {@code outboxctl audit}, the command that compares the rows of an outbox with
 * the records in Kafka. A pass covers as many rows as fit in memory. This class first receives the
 * rows, then compares the Kafka records with them, and finally classifies the rows whose record has
 * not arrived.
 */
final class Comparison implements Consumer<Row> {

  /** The placeholder for a null key. It is not valid UTF-8, so no aggregate ID equals it. */
  private static final byte[] NO_KEY = {-1, 'n', 'o', 'n', 'e', -1};

  private final Routing routing;
  private final Topics topics;
  private final Report report;
  private final Rows rows;
  private final Aggregates aggregates;
  private final Checksums checksums;
  private final List<String> topicNames = new ArrayList<>();
  private final Map<String, Integer> topicsByName = new HashMap<>();
  private final Map<String, Integer> topicsByType = new HashMap<>();

  /**
   * The topics in which a record's partition cannot be derived from its key.
   *
   * <p>If the audit finds no record for a row, it checks whether Kafka may already have deleted
   * that record. Normally, it checks only the partition that Kafka's default partitioner chooses
   * for the key. In these topics, the record may have been in any partition, so the audit checks
   * all partitions.
   */
  private final Set<String> repartitioned = new HashSet<>();

  Comparison(int capacity, Routing routing, Topics topics, Report report) {
    this.routing = routing;
    this.topics = topics;
    this.report = report;
    rows = new Rows(capacity);
    aggregates = new Aggregates(capacity);
    checksums = new Checksums(routing.headers());
  }

  @Override
  public void accept(Row row) {
    int topic =
        row.envelope != null
            ? numberOf(row.envelope.topic())
            : topicsByType.computeIfAbsent(
                row.aggregateType, type -> numberOf(routing.topicOf(type)));
    Envelope.Original original = row.original();
    if (original != null && (original.partition() != null || row.key == null)) {
      repartitioned.add(topicNames.get(topic));
    }
    int number =
        rows.add(
            row.uuid,
            row.position,
            row.createdSecond,
            aggregates.findOrAdd(topic, requireNonNullElse(row.key, NO_KEY)),
            checksums.ofRow(row, row.value()));
    if (row.published) {
      rows.set(number, Flag.PUBLISHED);
    } else if (row.parked) {
      rows.set(number, Flag.PARKED);
    }
    if (row.discarded) {
      rows.set(number, Flag.DISCARDED);
    }
  }

  private int numberOf(String topic) {
    return topicsByName.computeIfAbsent(
        topic,
        name -> {
          topicNames.add(name);
          return topicNames.size() - 1;
        });
  }

  Set<String> topicNames() {
    return topicsByName.keySet();
  }

  /**
   * Compares a Kafka record with the outbox row of the same event. A record without a row is
   * normal, and is not reported. For example, the relay deletes the row of a transient event, and
   * housekeeping deletes old rows.
   */
  void compare(ConsumerRecord<byte[], byte[]> record) {
    int topic = topicsByName.getOrDefault(record.topic(), NONE);
    int aggregate = aggregates.find(topic, requireNonNullElse(record.key(), NO_KEY));
    int payload = checksums.ofPayload(record.value());
    int row = rowOf(record, payload);
    boolean isFirst = row != NONE && noteArrival(row, record);
    if (row != NONE) {
      compareContent(row, aggregate, payload, record);
    }
    if (aggregate == NONE) {
      return;
    }
    aggregates.setEndsWithOtherRecord(aggregate, !isFirst);
    if (aggregates.defaultPartition(aggregate, topics.partitionCount(record.topic()))
        != record.partition()) {
      repartitioned.add(record.topic());
    }
    if (isFirst && aggregate == rows.aggregate(row) && record.key() != null) {
      compareOrder(row, aggregate, record);
    }
  }

  private int rowOf(ConsumerRecord<byte[], byte[]> record, int payload) {
    UUID id = uuid(record.headers().lastHeader("eventId"));
    id = id == null ? uuid(record.headers().lastHeader("id")) : id;
    if (id == null) {
      return NONE;
    }
    int row = rows.find(id, each -> !rows.is(each, Flag.ARRIVED) && hasPayload(each, payload));
    row = row == NONE ? rows.find(id, each -> hasPayload(each, payload)) : row;
    return row == NONE ? rows.find(id, each -> true) : row;
  }

  private boolean hasPayload(int row, int payload) {
    return !routing.sendsPlainPayload() || rows.content(row).payload() == payload;
  }

  private static @Nullable UUID uuid(@Nullable Header header) {
    try {
      return header == null || header.value() == null
          ? null
          : UUID.fromString(new String(header.value(), UTF_8));
    } catch (IllegalArgumentException notUuid) {
      return null;
    }
  }

  /**
   * Notes that a Kafka record has been found for a row, and returns whether it is the first record
   * found for that row. A record that {@code outboxctl replay} has sent again is counted as a
   * replay, and never as the first record or as a duplicate.
   */
  private boolean noteArrival(int row, ConsumerRecord<byte[], byte[]> record) {
    if (record.headers().lastHeader("outboxReplayId") != null) {
      if (rows.set(row, Flag.REPLAYED)) {
        report.count(Kind.REPLAYED);
      }
      return false;
    } else if (rows.set(row, Flag.ARRIVED)) {
      return true;
    } else if (rows.set(row, Flag.DUPLICATED)) {
      add(Kind.DUPLICATED, row, record, "second record");
    }
    return false;
  }

  private void compareContent(
      int row, int aggregate, int payload, ConsumerRecord<byte[], byte[]> record) {
    List<String> parts = new ArrayList<>(0);
    if (aggregate != rows.aggregate(row)) {
      parts.add(record.topic().equals(topicOf(row)) ? "key" : "topic");
    }
    if (!hasPayload(row, payload)) {
      parts.add("payload");
    }
    if (!checksums.match(rows.content(row), record.headers())) {
      parts.add("headers");
    }
    if (!parts.isEmpty() && rows.set(row, Flag.ALTERED)) {
      add(Kind.ALTERED, row, record, String.join(", ", parts));
    }
  }

  /**
   * Reports a record as out of order if it arrived after a later event of its aggregate.
   *
   * <p>Nothing is reported if retention or compaction may have removed an earlier record of the
   * same event. Suppose that events A and B arrived in order, and that the relay then sent A again.
   * Once Kafka has removed the first record of A, the topic shows B before A, although the order
   * was correct.
   */
  private void compareOrder(int row, int aggregate, ConsumerRecord<byte[], byte[]> record) {
    int newest = aggregates.newestRow(aggregate);
    if (newest == NONE || rows.position(row) > rows.position(newest)) {
      aggregates.setNewestRow(aggregate, row, record.partition());
    } else if (aggregates.hasNewestRowIn(aggregate, record.partition())
        && !topics.isCompacted(record.topic())
        && rows.createdMillis(row) > topics.deletedUntil(record.topic(), record.partition())) {
      add(Kind.OUT_OF_ORDER, row, record, "after " + rows.id(newest));
    }
  }

  private void add(Kind kind, int row, ConsumerRecord<byte[], byte[]> record, String detail) {
    report.add(
        kind,
        () ->
            new Example(
                kind.toString(),
                rows.id(row).toString(),
                record.topic(),
                record.partition() + "@" + record.offset(),
                detail));
  }

  void noteQuarantined(ConsumerRecord<byte[], byte[]> record) {
    UUID id = uuid(record.headers().lastHeader("outbox.id"));
    int row = id == null ? NONE : rows.find(id, each -> true);
    if (row != NONE) {
      rows.set(row, Flag.QUARANTINED);
    }
  }

  void noteDiscarded(UUID id) {
    int row = rows.find(id, each -> rows.is(each, Flag.QUARANTINED));
    if (row != NONE) {
      rows.set(row, Flag.DISCARDED);
    }
  }

  void noteParked(UUID id) {
    int row = rows.find(id, each -> !rows.is(each, Flag.PUBLISHED));
    if (row != NONE) {
      rows.set(row, Flag.PARKED);
    }
  }

  private IntStream absentRows() {
    return IntStream.range(0, rows.size())
        .filter(row -> !rows.is(row, Flag.ARRIVED) && !rows.is(row, Flag.REPLAYED));
  }

  boolean hasAbsentRows() {
    return absentRows().findAny().isPresent();
  }

  boolean hasRowsInFlight() {
    return absentRows()
        .anyMatch(row -> !rows.is(row, Flag.PUBLISHED) && !rows.is(row, Flag.PARKED));
  }

  /** Reports the rows whose record has not arrived. */
  void finish() {
    absentRows()
        .forEach(row -> {
          Kind kind = judge(row);
          if (kind == Kind.MISSING) {
            report.add(kind, () -> missing(row));
          } else {
            report.count(kind);
          }
        });
    report.addPass(rows.size(), topics.records(), checksums.uncompared());
  }

  private Example missing(int row) {
    String topic = topicOf(row);
    String detail =
        topics.partitionCount(topic) == 0 ? "no such topic" : "position " + rows.position(row);
    return new Example(Kind.MISSING.toString(), rows.id(row).toString(), topic, null, detail);
  }

  private Kind judge(int row) {
    if (rows.is(row, Flag.QUARANTINED)) {
      return rows.is(row, Flag.DISCARDED) ? Kind.DISCARDED : Kind.QUARANTINED;
    } else if (rows.is(row, Flag.PARKED)) {
      return Kind.PARKED;
    } else if (!rows.is(row, Flag.PUBLISHED)) {
      return Kind.IN_FLIGHT;
    } else if (rows.is(row, Flag.DISCARDED)) {
      return Kind.DISCARDED;
    }
    return mayBeDeleted(row) || mayBeCompacted(row) ? Kind.EXPIRED : Kind.MISSING;
  }

  private boolean mayBeDeleted(int row) {
    String topic = topicOf(row);
    int count = topics.partitionCount(topic);
    IntStream partitions =
        count == 0 || repartitioned.contains(topic)
            ? IntStream.range(0, count)
            : IntStream.of(aggregates.defaultPartition(rows.aggregate(row), count));
    return partitions.anyMatch(each -> rows.createdMillis(row) <= topics.deletedUntil(topic, each));
  }

  /**
   * Whether compaction may have removed the row's record. Compaction removes a record only if a
   * later one has the same key.
   */
  private boolean mayBeCompacted(int row) {
    int aggregate = rows.aggregate(row);
    int newest = aggregates.newestRow(aggregate);
    return topics.isCompacted(topicOf(row))
        && (aggregates.endsWithOtherRecord(aggregate)
            || (newest != NONE && rows.position(newest) > rows.position(row)));
  }

  private String topicOf(int row) {
    return topicNames.get(aggregates.topic(rows.aggregate(row)));
  }
}
