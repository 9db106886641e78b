package org.outboxconnect.client.consumer.internal.polling;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.NoOffsetForPartitionException;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.StaleMemberEpochException;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.outboxconnect.client.consumer.internal.Failures;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.Stop;

/**
 * Polls the assigned partitions, and reads and moves the positions of Kafka's client. A seek makes
 * the client discard the records that it has fetched for that partition. Not thread-safe.
 */
final class PartitionReader {

  private static final Logger LOG = System.getLogger(PartitionReader.class.getName());

  /** How long one call of {@link #positions} waits, for all its partitions together. */
  private static final Duration POSITION_TIMEOUT = Duration.ofMillis(50);

  private final Settings settings;
  private final Consumer<byte[], byte[]> consumer;
  private final Assignment assignment;
  private final Offsets offsets;
  private final InvalidPositions invalid;
  private final StartPolicy startPolicy;
  private final Stop closing;

  /** The partitions that have been given their first position by {@link #start}. */
  private final Set<TopicPartition> started = new HashSet<>();

  private boolean hasNextOffsets = true;

  PartitionReader(
      Settings settings,
      Consumer<byte[], byte[]> consumer,
      Assignment assignment,
      Offsets offsets,
      InvalidPositions invalid,
      Stop closing) {
    this.settings = settings;
    this.consumer = consumer;
    this.assignment = assignment;
    this.offsets = offsets;
    this.invalid = invalid;
    this.startPolicy = new StartPolicy(settings, consumer);
    this.closing = closing;
  }

  /**
   * Polls Kafka. The result leaves out the partitions that this consumer has lost.
   *
   * <p>With {@code group.protocol=consumer}, Kafka 4.2 can return records of a partition from the
   * same poll that reports the loss of that partition. Suppose that the worker has not yet
   * processed record A, and that such a poll returns the later record B of the same partition. The
   * loss makes the worker drop A. If this method passed B on, B would be applied before A.
   */
  Poll poll(Duration timeout) {
    ConsumerRecords<byte[], byte[]> polled = pollOrNothing(timeout);
    Poll poll = new Poll(new LinkedHashMap<>(), new HashMap<>());
    for (TopicPartition partition : polled.partitions()) {
      List<ConsumerRecord<byte[], byte[]>> own = polled.records(partition);
      if (own.isEmpty()) {
        continue;
      }
      if (assignment.partitions().contains(partition)) {
        poll.records().put(partition, own);
        poll.epochs().put(partition, own.get(own.size() - 1).leaderEpoch());
      } else {
        seekBack(partition, own);
      }
    }
    nextOffsets(polled).forEach((each, next) -> poll.epochs().put(each, next.leaderEpoch()));
    return poll;
  }

  private ConsumerRecords<byte[], byte[]> pollOrNothing(Duration timeout) {
    try {
      try {
        return consumer.poll(timeout);
      } catch (NoOffsetForPartitionException e) {
        start(e);
      }
    } catch (OffsetOutOfRangeException e) {
      invalid.note(e);
    } catch (RetriableException | UnknownMemberIdException | StaleMemberEpochException e) {
      // UnknownMemberIdException and StaleMemberEpochException mean that the group has removed this
      // consumer. The next poll rejoins the group.
      LOG.log(Level.WARNING, "Polling failed, retrying: {0}", Failures.describe(e));
      closing.pause(settings.backoff().first());
    }
    return ConsumerRecords.empty();
  }

  /**
   * Returns the positions after the poll, which also have the leader epochs of transaction markers.
   * They are missing before kafka-clients 4.0, and if an interceptor drops them.
   */
  private Map<TopicPartition, OffsetAndMetadata> nextOffsets(
      ConsumerRecords<byte[], byte[]> polled) {
    Map<TopicPartition, OffsetAndMetadata> next = Map.of();
    if (hasNextOffsets) {
      try {
        next = polled.nextOffsets();
        hasNextOffsets = polled.isEmpty() || !next.isEmpty();
      } catch (NoSuchMethodError olderClient) {
        hasNextOffsets = false;
      }
    }
    return next;
  }

  /**
   * Gives a first position to the partitions for which the group has no offset. With {@code
   * group.protocol=consumer}, the report comes from another thread, and can be out of date. This
   * method therefore starts a partition only once, and reads the group's offsets again.
   */
  private void start(NoOffsetForPartitionException report) {
    Set<TopicPartition> partitions = new HashSet<>(report.partitions());
    partitions.retainAll(assignment.partitions());
    partitions.removeAll(started);
    if (partitions.isEmpty()) {
      return;
    }
    Map<TopicPartition, OffsetAndMetadata> committed = offsets.committed(partitions);
    partitions.removeIf(partition -> committed.get(partition) != null);
    startPolicy.seek(partitions, report);
    started.addAll(partitions);
  }

  /**
   * Returns the client's positions. A partition is missing if its position is not known in time, as
   * happens while the client validates it with a new leader.
   */
  Map<TopicPartition, Long> positions(Collection<TopicPartition> partitions) {
    long deadline = System.nanoTime() + POSITION_TIMEOUT.toNanos();
    Map<TopicPartition, Long> positions = new HashMap<>();
    for (TopicPartition partition : partitions) {
      Duration left = Duration.ofNanos(Math.max(0, deadline - System.nanoTime()));
      try {
        Assignment.ifAssigned(
            partition, () -> positions.put(partition, consumer.position(partition, left)));
      } catch (OffsetOutOfRangeException e) {
        invalid.note(e);
      } catch (RetriableException
          | UnknownMemberIdException
          | StaleMemberEpochException
          | NoOffsetForPartitionException e) {
        // The next poll meets the same condition, if it lasts.
        LOG.log(Level.DEBUG, "No position in {0}: {1}", partition, Failures.describe(e));
      }
    }
    return positions;
  }

  /** Makes a later poll return these records again. */
  void seekBack(Poll poll) {
    poll.records().forEach(this::seekBack);
  }

  private void seekBack(TopicPartition partition, List<ConsumerRecord<byte[], byte[]>> records) {
    seek(partition, records.get(0).offset(), records.get(0).leaderEpoch());
  }

  /** Continues at this offset. Kafka first checks that its log has not been truncated before it. */
  void seek(TopicPartition partition, long offset) {
    Optional<Cursor> cursor = offsets.cursor(partition);
    cursor.ifPresent(known -> known.seek(offset));
    seek(partition, offset, cursor.flatMap(Cursor::epoch));
  }

  private void seek(TopicPartition partition, long offset, Optional<Integer> epoch) {
    invalid.forget(Set.of(partition));
    Assignment.ifAssigned(
        partition, () -> consumer.seek(partition, new OffsetAndMetadata(offset, epoch, "")));
  }

  void seekToBeginning(Set<TopicPartition> partitions) {
    invalid.forget(partitions);
    Assignment.inOneCall(partitions, consumer::seekToBeginning);
  }

  /** Continues where {@code auto.offset.reset} says. */
  void reset(TopicPartition partition, RuntimeException cause) {
    startPolicy.seek(Set.of(partition), cause);
    invalid.forget(Set.of(partition));
    offsets.cursor(partition).ifPresent(Cursor::reset);
  }

  void revoked(Collection<TopicPartition> partitions) {
    partitions.forEach(started::remove);
    invalid.forget(partitions);
  }
}
