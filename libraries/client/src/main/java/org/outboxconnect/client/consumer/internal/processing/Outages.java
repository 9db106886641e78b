package org.outboxconnect.client.consumer.internal.processing;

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
 * The partitions whose handler waits for a dependency, such as a service that is down. An outage
 * begins with the first failure that means {@link FailureAction#WAIT}, and ends when the handler
 * next succeeds in that partition. A partition waits for at most {@code maxWait}. If an outage
 * lasts that long, the records that were in the topic during it do not wait in a later outage, so
 * no record is delayed by {@code maxWait} twice. Thread-safe.
 */
final class Outages {

  private static final Logger LOG = System.getLogger(Outages.class.getName());

  private final Settings settings;
  private final Map<TopicPartition, Outage> outages = new ConcurrentHashMap<>();

  private final Map<TopicPartition, Long> waitedTo = new ConcurrentHashMap<>();

  private record Outage(long since, int failures, long logEnd) {}

  Outages(Settings settings) {
    this.settings = settings;
  }

  /**
   * Returns the action that the application's policy chooses. WAIT becomes RETRY once the outage
   * has lasted too long.
   */
  FailureAction action(Received.WithMessage record, HandlerFailure failure) {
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

  /** Records a failure that means WAIT, and returns the time until the next try. */
  Duration record(Received record, HandlerFailure failure) {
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
   * Records the end of the partition's log if the partition has an outage. For a partition without
   * an outage, {@code end} is not called.
   */
  void noteLogEnd(TopicPartition partition, LongSupplier end) {
    outages.computeIfPresent(
        partition,
        (same, known) ->
            new Outage(known.since, known.failures, Math.max(known.logEnd, end.getAsLong())));
  }

  void succeeded(List<Received.WithMessage> records) {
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

  Set<TopicPartition> partitions() {
    return Set.copyOf(outages.keySet());
  }

  Set<String> waiting() {
    Set<String> names = new HashSet<>();
    outages.forEach(
        (partition, outage) -> {
          if (mayWait(outage)) {
            names.add(partition.toString());
          }
        });
    return names;
  }

  void forget(Collection<TopicPartition> partitions) {
    outages.keySet().removeAll(partitions);
    waitedTo.keySet().removeAll(partitions);
  }
}
