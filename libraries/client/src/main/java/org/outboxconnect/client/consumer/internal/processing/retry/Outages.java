package org.outboxconnect.client.consumer.internal.processing.retry;

import static java.util.Objects.requireNonNull;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.FailureAction;
import org.outboxconnect.client.consumer.internal.Failures;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.Settings;

/**
 * Tracks the partitions whose handler waits for a dependency, such as a service that is down. An
 * outage begins with the first failure for which the application's failure policy chooses {@link
 * FailureAction#WAIT}. It ends when the handler next succeeds in that partition. During the outage,
 * the failed record is retried without using up its limited attempts.
 *
 * <p>The consumer's setting {@code maxWait} limits how long a partition waits. Once an outage has
 * lasted that long, further failures count as attempts, so the record is eventually dead-lettered
 * if it keeps failing.
 *
 * <p>No record is delayed by {@code maxWait} twice. Suppose that record A waits for the whole
 * {@code maxWait}, while record B is already in the partition behind A. B is thus delayed too. The
 * handler then succeeds, which ends the outage. If B fails afterwards, B does not wait a second
 * time. Even its first failure counts as an attempt.
 *
 * <p>Thread-safe.
 */
public final class Outages {

  private static final Logger LOG = System.getLogger(Outages.class.getName());

  private final Settings settings;
  private final Map<TopicPartition, Outage> outages = new ConcurrentHashMap<>();

  private final Map<TopicPartition, Long> waitedTo = new ConcurrentHashMap<>();

  private record Outage(long since, int failures, long logEnd) {}

  /** Begins without any outage. */
  public Outages(Settings settings) {
    this.settings = settings;
  }

  /**
   * Returns the action that the application's failure policy chooses. WAIT is replaced by RETRY if
   * the outage has lasted for {@code maxWait}, or if an earlier outage of that length has already
   * delayed the record. The policy is not asked about a permanent failure.
   */
  public FailureAction action(Received.WithMessage record, HandlerFailure failure) {
    if (failure.isPermanent()) {
      return FailureAction.DEAD_LETTER;
    }
    FailureAction action;
    try {
      action =
          requireNonNull(settings.failures().policy().decide(record.message(), failure.reason()));
    } catch (RuntimeException e) {
      LOG.log(Level.WARNING, "The failure policy has failed: {0}", Failures.locate(e));
      return FailureAction.RETRY;
    }
    boolean hasWaited =
        !mayWait(outages.get(record.partition()))
            || record.raw().offset() < waitedTo.getOrDefault(record.partition(), 0L);
    return action == FailureAction.WAIT && hasWaited ? FailureAction.RETRY : action;
  }

  private boolean mayWait(@Nullable Outage outage) {
    Duration waited = Duration.ofNanos(outage == null ? 0 : System.nanoTime() - outage.since);
    return waited.compareTo(settings.failures().maxWait()) < 0;
  }

  /**
   * Records a failure for which the failure policy has chosen WAIT, and returns the backoff before
   * the next retry.
   */
  public Duration record(Received record, HandlerFailure failure) {
    long now = System.nanoTime();
    Outage earlier = outages.getOrDefault(record.partition(), new Outage(now, 0, 0));
    int failures = earlier.failures + 1;
    outages.put(record.partition(), new Outage(earlier.since, failures, earlier.logEnd));
    String line =
        "%s has waited for a dependency for %d of at most %d s, and %s: %s%s"
            .formatted(
                record.position(),
                Duration.ofNanos(now - earlier.since).toSeconds(),
                settings.failures().maxWait().toSeconds(),
                settings.parallelKeys() > 0 ? "its key waits too" : "its partition is paused",
                Failures.locate(failure.reason()),
                Failures.trace(record));
    if (failures == 1) {
      LOG.log(Level.WARNING, line, settings.failures().loggable(failure.reason()));
    } else {
      LOG.log(Level.WARNING, line);
    }
    return settings.backoff().after(failures);
  }

  /**
   * Records the partition's end offset if the partition has an outage. That offset shows which
   * records were already in the topic during the outage. For a partition without an outage, {@code
   * end} is not called.
   */
  public void noteLogEnd(TopicPartition partition, LongSupplier end) {
    outages.computeIfPresent(
        partition,
        (same, known) ->
            new Outage(known.since, known.failures, Math.max(known.logEnd, end.getAsLong())));
  }

  /** Ends the outages that these applied records prove to be over. */
  public void succeeded(List<Received.WithMessage> records) {
    if (outages.isEmpty()) {
      return;
    }
    for (Received record : records) {
      Outage ended = outages.remove(record.partition());
      if (ended != null && !mayWait(ended)) {
        waitedTo.put(record.partition(), ended.logEnd);
      }
    }
  }

  /** The partitions that have an outage. */
  public Set<TopicPartition> partitions() {
    return Set.copyOf(outages.keySet());
  }

  /** The names of the partitions whose outage has not yet lasted for {@code maxWait}. */
  public Set<String> waiting() {
    Set<String> names = new HashSet<>();
    outages.forEach((partition, outage) -> {
      if (mayWait(outage)) {
        names.add(partition.toString());
      }
    });
    return names;
  }

  /** Forgets the outages of these partitions. */
  public void forget(Collection<TopicPartition> partitions) {
    outages.keySet().removeAll(partitions);
    waitedTo.keySet().removeAll(partitions);
  }
}
