package org.outboxconnect.client.consumer.internal.polling;

import static java.util.Objects.requireNonNull;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.InboxConsumerException;
import org.outboxconnect.client.consumer.internal.Failures;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.Stop;
import org.outboxconnect.client.consumer.internal.processing.Batch;

/**
 * Hands one batch at a time to the {@link Worker}, and collects its offsets. Before the consumer
 * gives up partitions, this class waits for the worker to finish with them. Not thread-safe.
 */
final class Batches {

  private static final Logger LOG = System.getLogger(Batches.class.getName());
  private static final Duration AFTER_INTERRUPT = Duration.ofSeconds(5);
  private static final Duration UNTIL_CANCELLED = Duration.ofHours(1);

  /**
   * How long a rebalance waits for the calls of parallel keys. Kafka's default assignor revokes all
   * partitions, so one call that hangs stops all keys of the group for this time.
   */
  private static final Duration LONGEST_PATIENCE = Duration.ofSeconds(5);

  private final Duration gracePeriod;
  private final Worker worker;
  private final Offsets offsets;
  private final Stop closing;
  private @Nullable Batch inFlight;
  private boolean isShutDown;

  Batches(Settings settings, Worker worker, Offsets offsets, Stop closing) {
    this.gracePeriod = settings.kafka().handlerGracePeriod();
    this.worker = worker;
    this.offsets = offsets;
    this.closing = closing;
  }

  boolean isInFlight() {
    return inFlight != null;
  }

  /**
   * Hands the batch to the worker, which prepares it while this thread commits the offsets of the
   * previous batch. Once that commit has succeeded or failed, this method calls {@link
   * Batch#release}, which lets the worker call the handler. The handler has to wait for the commit
   * so that a crash can be traced to the right records, as {@link Batch#release} explains.
   */
  void start(Batch batch) {
    inFlight = batch;
    worker.start(batch);
    boolean proceed = false;
    try {
      proceed = offsets.commit() && !closing.isRequested();
    } finally {
      if (!proceed) {
        worker.stop();
      }
      batch.release();
    }
  }

  /** Starts the batch that {@link Worker#truncate} describes. */
  void startTruncation(Map<TopicPartition, Long> ends) {
    inFlight = worker.truncate(ends);
  }

  /**
   * Waits for the batch in flight, and returns it if it has ended in time.
   *
   * @throws InboxConsumerException if the batch has ended with a fatal failure
   */
  Optional<Batch> awaitEnd(Duration timeout) {
    Batch batch = requireNonNull(inFlight);
    if (!batch.awaitEnd(timeout)) {
      return Optional.empty();
    }
    inFlight = null;
    offsets.advance(batch);
    Throwable failure = batch.failure().orElse(null);
    if (failure != null) {
      throw failure instanceof InboxConsumerException explained
          ? explained
          : new InboxConsumerException(
              "The inbox consumer failed: " + Failures.describe(failure), failure);
    }
    return Optional.of(batch);
  }

  /** Waits for the work on partitions that are being revoked, and commits their offsets. */
  void handOver(Collection<TopicPartition> partitions) {
    List<Batch> open = new ArrayList<>();
    if (inFlight != null && inFlight.touches(partitions)) {
      open.add(inFlight);
    }
    if (!isShutDown) {
      // The grace period is the time for which a rebalance waits for the worker. Running handlers
      // get four fifths of it, because the rest is needed to record the progress of the partitions.
      Duration patience = gracePeriod.multipliedBy(4).dividedBy(5);
      if (patience.compareTo(LONGEST_PATIENCE) > 0) {
        patience = LONGEST_PATIENCE;
      }
      worker.handOver(partitions, patience).ifPresent(open::add);
    }
    if (!open.isEmpty()) {
      worker.stop();
      // Batches end in the order in which they started, so it is enough to wait for the last one.
      if (!open.get(open.size() - 1).awaitEnd(gracePeriod)
          || worker.busyPartitions().stream().anyMatch(partitions::contains)) {
        LOG.log(
            Level.WARNING,
            "Partitions are revoked while their records are still in flight; their new owner"
                + " waits for that transaction");
      }
      open.forEach(offsets::advance);
    }
    offsets.commit();
  }

  /**
   * Stops the worker if its batch has records of lost partitions, so that it does not retry them.
   * The partitions' new owner makes and counts its own attempts.
   */
  void abandon(Collection<TopicPartition> partitions) {
    if (inFlight != null && inFlight.touches(partitions)) {
      worker.stop();
    }
  }

  /** Discards the worker's state for partitions that are no longer assigned. */
  void revoked(Collection<TopicPartition> partitions) {
    if (inFlight != null) {
      // Mark the partitions as revoked in the batch before worker.forget discards the worker's
      // state for them. Otherwise, the worker could still take records of these partitions from the
      // batch after that state has been discarded.
      inFlight.revoke(partitions);
    }
    worker.forget(partitions);
  }

  /**
   * Waits for the open transactions or cancels them, then commits the offsets of the processed
   * records.
   */
  void shutDown(Set<TopicPartition> assigned) {
    isShutDown = true;
    List<Batch> open = new ArrayList<>();
    if (inFlight != null) {
      open.add(inFlight);
    }
    Set<TopicPartition> all = new HashSet<>(assigned);
    // Also wait for partitions that are no longer assigned, if a handler is still running for them.
    all.addAll(worker.busyPartitions());
    worker.handOver(all, UNTIL_CANCELLED).ifPresent(open::add);
    if (!open.isEmpty()) {
      worker.stop();
      Batch last = open.get(open.size() - 1);
      if (!last.awaitEnd(gracePeriod)) {
        cancel(last);
      }
      open.forEach(offsets::advance);
      inFlight = null;
    }
    offsets.commit();
  }

  private void cancel(Batch batch) {
    LOG.log(Level.WARNING, "The handler has not returned; interrupting it");
    worker.interrupt();
    if (!batch.awaitEnd(AFTER_INTERRUPT)) {
      worker.abort();
      if (!batch.awaitEnd(AFTER_INTERRUPT)) {
        LOG.log(Level.WARNING, "The handler still has not returned; abandoning its thread");
      }
    }
  }
}
