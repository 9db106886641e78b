package org.outboxconnect.spring.internal.idempotent;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.WakeupException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.internal.Failures;
import org.outboxconnect.client.internal.TestResets;
import org.springframework.core.log.LogAccessor;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Makes one Kafka consumer of an {@code @Idempotent} listener read records again after its database
 * has lost their transactions, as in a restore or a failover.
 *
 * <p>A record causes no statement here. About once a second, a <i>check</i> confirms the work since
 * the last check, and stores the offsets in {@link StoredProgress}. Kafka's offsets can be ahead of
 * those, so the owner of a partition after a crash reads the unconfirmed records again.
 *
 * <p>Only the consumer's thread uses an instance.
 */
final class RestoreGuard {
  private static final LogAccessor LOG = new LogAccessor(RestoreGuard.class);
  private static final ThreadLocal<@Nullable RestoreGuard> CURRENT = new ThreadLocal<>();
  static final long BUSY_INTERVAL = Duration.ofSeconds(1).toNanos();
  private static final long IDLE_INTERVAL = Duration.ofSeconds(10).toNanos();
  private static final String SHARED_NAME =
      "A second group with the same consumer name looks like such a loss, so never run both at once";

  private enum State {
    CONFIRMED,
    /** Something has happened that can mean a loss, so a check precedes the next record. */
    IN_DOUBT,
    /** The last check has failed. Records wait, because they could overtake undone ones. */
    UNAVAILABLE,
    STOPPED
  }

  private final Consumer<?, ?> consumer;
  private final IdempotentContainer hooked;
  private final StoredProgress stored;
  private final Map<TopicPartition, PartitionProgress> partitions = new HashMap<>();

  /** The partitions that have been rewound since the last poll. */
  private final Set<TopicPartition> rewound = new HashSet<>();

  private State state = State.CONFIRMED;
  private long checkedAt = System.nanoTime() - IDLE_INTERVAL;

  RestoreGuard(Consumer<?, ?> consumer, IdempotentContainer hooked, StoredProgress stored) {
    this.consumer = consumer;
    this.hooked = hooked;
    this.stored = stored;
    hooked.isStoppedByGuard = false;
  }

  /** Whether the listener may get the records of a poll. If not, they are polled again. */
  boolean admits(ConsumerRecords<?, ?> records) {
    CURRENT.set(this);
    rewound.clear();
    boolean isAdmitted = false;
    try {
      if (isDue(records)) {
        check(records);
      }
      isAdmitted = state == State.CONFIRMED && rewound.isEmpty();
      return isAdmitted;
    } finally {
      for (TopicPartition partition : records.partitions()) {
        long first = records.records(partition).getFirst().offset();
        if (isAdmitted) {
          requireNonNull(partitions.get(partition)).polled(first);
        } else if (!rewound.contains(partition)) {
          consumer.seek(partition, first);
        }
      }
    }
  }

  /** Repeats a rewind that a seek has undone, as when an error handler returns to its batch. */
  void afterSeek(TopicPartition partition) {
    PartitionProgress progress = partitions.get(partition);
    if (progress != null && progress.rewind == PartitionProgress.Rewind.PENDING) {
      Long position = position(partition);
      if (position == null || position > progress.resumeAt) {
        consumer.seek(partition, progress.resumeAt);
      }
    }
  }

  private boolean isDue(ConsumerRecords<?, ?> records) {
    long elapsed = System.nanoTime() - checkedAt;
    if (state == State.STOPPED) {
      return false;
    } else if (!records.isEmpty()) {
      return elapsed >= BUSY_INTERVAL
          || state != State.CONFIRMED
          || !partitions.keySet().containsAll(records.partitions());
    }
    boolean isIdle = state == State.CONFIRMED && isAllConfirmed() && unknown().isEmpty();
    return elapsed >= (isIdle ? IDLE_INTERVAL : BUSY_INTERVAL);
  }

  private boolean isAllConfirmed() {
    return partitions.values().stream().noneMatch(PartitionProgress::isUnconfirmed);
  }

  private Set<TopicPartition> unknown() {
    Set<TopicPartition> unknown = new HashSet<>(consumer.assignment());
    unknown.removeAll(partitions.keySet());
    return unknown;
  }

  private void check(ConsumerRecords<?, ?> records) {
    try {
      takeOver(unknown(), records);
      advance().forEach(this::afterLoss);
      if (state != State.STOPPED) {
        state = State.CONFIRMED;
      }
    } catch (WakeupException e) {
      throw e;
    } catch (SQLException | RuntimeException e) {
      noteFailure(e);
      if (!records.isEmpty()) {
        LockSupport.parkNanos(BUSY_INTERVAL);
      }
    } finally {
      checkedAt = System.nanoTime();
    }
  }

  /** Loads the progress of newly assigned partitions, or accepts an offset without a bookmark. */
  private void takeOver(Set<TopicPartition> added, ConsumerRecords<?, ?> records)
      throws SQLException {
    if (added.isEmpty()) {
      return;
    }
    Map<TopicPartition, OffsetAndMetadata> committed = consumer.committed(added);
    Map<TopicPartition, PartitionProgress> bookmarked = new HashMap<>();
    Map<TopicPartition, Long> starts = new HashMap<>();
    for (TopicPartition partition : added) {
      OffsetAndMetadata offset = committed.get(partition);
      PartitionProgress progress =
          offset == null ? null : PartitionProgress.of(offset, partition.topic(), stored.consumer);
      if (progress != null) {
        bookmarked.put(partition, progress);
      } else if (records.partitions().contains(partition)) {
        starts.put(partition, records.records(partition).getFirst().offset());
      } else {
        starts.compute(partition, (_, _) -> position(partition));
      }
    }
    if (starts.isEmpty() && bookmarked.isEmpty()) {
      return;
    }
    Map<TopicPartition, Long> rows = stored.start(starts);
    starts.forEach(
        (each, start) -> partitions.put(each, new PartitionProgress(start, start, start)));
    bookmarked.forEach((partition, progress) -> {
      long row = rows.getOrDefault(partition, StoredProgress.NO_ROW);
      // Leave a row below its checkpoint to the check that follows.
      if (row >= progress.checkpoint) {
        progress.checkpoint = Math.min(row, progress.finished);
        if (Math.max(row, progress.floor) < progress.finished) {
          rewind(partition, progress, Math.max(row, progress.floor));
        }
      }
      partitions.put(partition, progress);
    });
  }

  /** The offset of the partition's next record; null while the consumer is still asking for it. */
  private @Nullable Long position(TopicPartition partition) {
    try {
      return consumer.position(partition, Duration.ZERO);
    } catch (TimeoutException unknown) {
      return null;
    }
  }

  private Map<TopicPartition, Long> advance() throws SQLException {
    Map<TopicPartition, Long> behind = partitions.isEmpty() ? Map.of() : stored.advance(partitions);
    if (behind.isEmpty()) {
      partitions.values().forEach(PartitionProgress::confirm);
    }
    for (TopicPartition partition : behind.keySet()) {
      // A checkpoint above the row makes the next bookmark report the loss to the next owner.
      PartitionProgress progress = requireNonNull(partitions.get(partition));
      progress.checkpoint = Math.max(progress.checkpoint, progress.finished);
    }
    return behind;
  }

  private void afterLoss(TopicPartition partition, long from) {
    PartitionProgress progress = requireNonNull(partitions.get(partition));
    if (from == StoredProgress.NO_ROW) {
      stop(
          partition,
          progress,
          "inbox_progress has no row for the partition",
          TestResets.AFTER_TRUNCATE);
    } else if (from < progress.floor) {
      stop(
          partition,
          progress,
          "reading again from offset %d could repeat effects that have no inbox row"
              .formatted(from),
          "The record before offset %d went to a method without @Idempotent, was not acknowledged in time, or precedes the first stored progress or a reset of the offsets"
              .formatted(progress.floor));
    } else {
      rewind(partition, progress, from);
      LOG.warn(
          "Consumer [%s] reads %s again from offset %d, because its database has lost committed transactions (restore or failover). Records that Kafka has deleted since are lost. %s"
              .formatted(stored.consumer, partition, from, SHARED_NAME));
    }
  }

  private void rewind(TopicPartition partition, PartitionProgress progress, long offset) {
    // At a deleted offset, auto.offset.reset=latest would skip the whole partition.
    long oldest = requireNonNull(consumer.beginningOffsets(Set.of(partition)).get(partition));
    progress.rewind(offset, oldest);
    consumer.seek(partition, progress.resumeAt);
    rewound.add(partition);
  }

  private void stop(
      TopicPartition partition, PartitionProgress progress, String obstacle, String detail) {
    LOG.error(
        "Consumer [%s] stops, because its database seems to have lost committed transactions of %s (restore or failover), and %s. [Hint: stop all instances, choose where to resume with kafka-consumer-groups --group %s --topic %s:%d --reset-offsets, and start them again. %s. %s]"
            .formatted(
                stored.consumer,
                partition,
                obstacle,
                hooked.container.getGroupId(),
                partition.topic(),
                partition.partition(),
                detail,
                SHARED_NAME));
    try {
      OffsetAndMetadata offset = new OffsetAndMetadata(progress.finished);
      consumer.commitSync(
          Map.of(partition, progress.bookmark(offset, partition.topic(), stored.consumer)));
    } catch (KafkaException e) {
      LOG.warn(e, "Cannot report the loss to the next owner of " + partition);
    }
    if (state != State.STOPPED) {
      state = State.STOPPED;
      hooked.container.stopAbnormally(() -> {});
      hooked.isStoppedByGuard = true;
    }
  }

  void noteFailure(Exception failure) {
    if (state != State.UNAVAILABLE) {
      LOG.warn(
          "The records of consumer [%s] wait, because it cannot check its progress: %s. [Hint: it resumes by itself after an outage; %s]"
              .formatted(stored.consumer, Failures.describe(failure), StoredProgress.GRANT));
    }
    state = state == State.STOPPED ? state : State.UNAVAILABLE;
  }

  /** Notes that a call of the listener on this thread has failed, which can mean a failover. */
  static void failed(Delivery delivery) {
    if (delivery.committedIds != null) {
      delivered(delivery);
    }
    RestoreGuard guard = CURRENT.get();
    if (guard != null && guard.state == State.CONFIRMED) {
      guard.state = State.IN_DOUBT;
    }
  }

  /**
   * Notes which records of a call on this thread have an inbox row, and which took effect without.
   */
  static void delivered(Delivery delivery) {
    RestoreGuard guard = CURRENT.get();
    if (guard != null && guard.hooked.equals(delivery.container)) {
      guard.note(delivery);
    }
  }

  private void note(Delivery delivery) {
    for (ConsumerRecord<?, ?> record : delivery.records) {
      PartitionProgress progress = progressOf(record);
      if (progress != null) {
        progress.delivered(record.offset());
      }
    }
    List<UUID> ids = delivery.committedIds;
    boolean isUnprotected =
        ids == null
            ? hooked.hasUnprotectedMethod
            : hooked.hasManualAcks() && delivery.acknowledged() < ids.size();
    Map<PartitionProgress, Map.Entry<Long, UUID>> last = new HashMap<>();
    int index = 0;
    for (ConsumerRecord<?, ?> record : ids == null ? delivery.records : delivery.given) {
      PartitionProgress progress = progressOf(record);
      if (progress != null && isUnprotected) {
        progress.floor = Math.max(progress.floor, record.offset() + 1);
      } else if (progress != null && ids != null) {
        last.put(progress, Map.entry(record.offset(), ids.get(index)));
      }
      index++;
    }
    last.forEach((progress, id) -> progress.applied.put(id.getKey(), id.getValue()));
  }

  private @Nullable PartitionProgress progressOf(ConsumerRecord<?, ?> record) {
    return partitions.get(new TopicPartition(record.topic(), record.partition()));
  }

  /** Notes the offsets that the container is about to commit, and adds their bookmarks. */
  Map<TopicPartition, OffsetAndMetadata> beforeCommit(
      Map<TopicPartition, OffsetAndMetadata> offsets) {
    // With MANUAL_IMMEDIATE, the commit comes before the listener has returned.
    Delivery running = Delivery.current();
    if (running != null) {
      delivered(running);
    }
    boolean isUrgent = state == State.IN_DOUBT;
    for (Map.Entry<TopicPartition, OffsetAndMetadata> each : offsets.entrySet()) {
      PartitionProgress progress = partitions.get(each.getKey());
      Long position = progress == null ? null : position(each.getKey());
      if (progress != null && position != null) {
        progress.committed(Math.min(each.getValue().offset(), position));
        isUrgent |= progress.isUrgent();
      }
    }
    if (isUrgent) {
      store();
    }
    Map<TopicPartition, OffsetAndMetadata> bookmarked = new HashMap<>(offsets);
    bookmarked.replaceAll((partition, offset) -> {
      PartitionProgress progress = partitions.get(partition);
      return progress == null
          ? offset
          : progress.bookmark(offset, partition.topic(), stored.consumer);
    });
    return bookmarked;
  }

  /** Stores the progress where the consumer may not seek. The next poll handles a loss. */
  private void store() {
    if (state == State.STOPPED
        || state == State.UNAVAILABLE
        || TransactionSynchronizationManager.isActualTransactionActive()) {
      return;
    }
    try {
      state = advance().isEmpty() ? State.CONFIRMED : State.IN_DOUBT;
    } catch (SQLException | RuntimeException e) {
      noteFailure(e);
    }
  }

  /** Stores the progress for the next owner of the partitions, and forgets them. */
  void release(Collection<TopicPartition> revoked) {
    if (!isAllConfirmed()) {
      store();
    }
    revoked.forEach(partitions::remove);
  }

  void close() {
    release(Set.copyOf(partitions.keySet()));
    CURRENT.remove();
  }
}
