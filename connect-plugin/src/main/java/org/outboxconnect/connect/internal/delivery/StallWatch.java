package org.outboxconnect.connect.internal.delivery;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.RestartRequest.Reason;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Requests a restart when the oldest record in flight stays the same although Kafka is reachable.
 * Connect's producer retries forever: it waits for a deleted topic, which a new task would create,
 * and before Kafka 4.2 it splits a batch that is too large into one of the same size.
 *
 * <p>Without the producer's metrics, splitting shows only as a stall, and an offline partition can
 * be mistaken for it. A second restart can follow the first, to restore those metrics.
 *
 * <p>It also counts a stall as a publish error, whether or not Kafka is reachable. The pause that a
 * quota imposes is not a stall.
 *
 * <p>It only decides: {@link ConnectWorker} supplies what it knows about the worker. Checked once a
 * second, by one thread at a time.
 */
final class StallWatch {

  static final int STALL_SECONDS = 20;

  /** If a restart did not help, the next one waits for this many stalls. */
  private static final int STALLS_PER_RETRY = 15;

  private static final int SECONDS_PER_ERROR = 60;
  private static final int SPLIT_SECONDS = 3;
  private static final int MANY_SPLITS = 100;
  private static final int HEALTHY_SECONDS = 10;
  private static final int SLOW_PROBE_SECONDS = 5;
  private static final long REPEAT_MILLIS = 60_000;
  private static final int MAX_NAMED_TOPICS = 5;

  /** Kafka's default batch size. */
  private static final long FIRST_WINDOW = 16_384;

  private static final Logger LOG = LoggerFactory.getLogger(StallWatch.class);

  private final SendGate gate;
  private final EventInspector inspector;
  private final ProducerMetrics producer;
  private final Throttle throttle;
  private final RestartRequest previous;
  private final Supplier<CompletableFuture<?>> probeKafka;
  private final BooleanSupplier isWaitingForTopic;
  private final Consumer<RestartRequest> restart;
  private final Consumer<String> error;

  private @Nullable SourceRecord suspect;
  private long suspectSinceMillis;
  private int healthySeconds;
  private int stalls;
  private int seconds;
  private int stalledSeconds;
  private volatile boolean slow;
  private int reachableSeconds;
  private double splitsBefore;
  private @Nullable CompletableFuture<?> probe;
  private int probeSeconds;

  /**
   * @param previous the request that started this task
   * @param probeKafka completes normally once the brokers have answered
   * @param error gets the cause of each publish error
   */
  StallWatch(
      SendGate gate,
      EventInspector inspector,
      ProducerMetrics producer,
      RestartRequest previous,
      Supplier<CompletableFuture<?>> probeKafka,
      BooleanSupplier isWaitingForTopic,
      Consumer<RestartRequest> restart,
      Consumer<String> error) {
    this.gate = gate;
    this.inspector = inspector;
    this.producer = producer;
    this.throttle = new Throttle(producer);
    this.previous = previous;
    this.probeKafka = probeKafka;
    this.isWaitingForTopic = isWaitingForTopic;
    this.restart = restart;
    this.error = error;
  }

  @SuppressWarnings("ReferenceEquality") // a record that is sent again is equal
  void check(long nowMillis) {
    SourceRecord oldest = gate.hasTransactionEnded() ? null : gate.oldest();
    if (oldest == null || oldest != suspect || throttle.isPausing(nowMillis)) {
      restoreMetrics(nowMillis);
      suspect = oldest;
      suspectSinceMillis = nowMillis;
      stalls = 0;
      seconds = 0;
      stalledSeconds = 0;
      slow = false;
      return;
    }
    healthySeconds = 0;
    slow = ++stalledSeconds >= SLOW_PROBE_SECONDS && stalledSeconds < STALL_SECONDS;
    if (stalledSeconds % SECONDS_PER_ERROR == STALL_SECONDS) {
      error.accept(
          "Kafka has not acknowledged a record for topic [%s] in %s seconds. Check the brokers, and that the topic exists and its partitions have a leader."
              .formatted(inspector.topic(oldest), stalledSeconds));
    }
    if (seconds++ == 0) {
      splitsBefore = producer.batchSplits();
      reachableSeconds = 0;
    }
    countReachable();
    double splits = producer.batchSplits() - splitsBefore;
    if (seconds >= SPLIT_SECONDS && splits >= MANY_SPLITS && stalls == 0) {
      stalls++;
      error.accept(
          "The producer was stuck splitting batches that exceed a topic's max.message.bytes, so the task restarts with smaller ones. The oldest record was for topic [%s]."
              .formatted(inspector.topic(oldest)));
      onSplitting(nowMillis);
    } else if (reachableSeconds >= STALL_SECONDS) {
      seconds = 0;
      onStall(oldest, splits, nowMillis);
      stalls++;
    }
  }

  /**
   * Whether a record has waited for several seconds, but no error is counted yet. For any thread.
   */
  boolean isSlow() {
    return slow;
  }

  /**
   * Connect starts a task while its stuck predecessor is still closing. That unregisters the new
   * producer's MBeans, which have the same names. A task that is not stuck stops in time.
   */
  private void restoreMetrics(long nowMillis) {
    if (++healthySeconds == HEALTHY_SECONDS
        && previous.atMillis() > 0
        && previous.reason() != Reason.METRICS
        && Double.isNaN(producer.batchSplits())) {
      restart.accept(new RestartRequest(Reason.METRICS, nowMillis, "", previous.windows()));
    }
  }

  private void countReachable() {
    if (probe != null && !probe.isDone()) {
      reachableSeconds = ++probeSeconds >= SLOW_PROBE_SECONDS ? 0 : reachableSeconds;
      return;
    }
    reachableSeconds = probe == null || probe.isCompletedExceptionally() ? 0 : reachableSeconds + 1;
    probe = probeKafka.get();
    probeSeconds = 0;
  }

  private void onSplitting(long nowMillis) {
    Map<String, Long> windows = smallerWindows();
    LOG.warn(
        "The producer appears to be stuck splitting batches that exceed a topic's max.message.bytes. Restarting the task with these limits on the bytes in flight: {} [Hint: set producer.override.batch.size below the topic's limit, or use Kafka Connect 4.2 or later]",
        windows);
    restart.accept(new RestartRequest(Reason.NEW_PRODUCER, nowMillis, "", windows));
  }

  /** The metrics do not name the topic. Under exactly-once, healthy topics are in flight too. */
  private Map<String, Long> smallerWindows() {
    Map<String, Long> inFlight = gate.bytesInFlight();
    long most = inFlight.isEmpty() ? 0 : Collections.max(inFlight.values());
    Map<String, Long> windows = new TreeMap<>(previous.windows());
    inFlight.forEach(
        (topic, bytes) -> {
          if (bytes == most || bytes > FIRST_WINDOW) {
            long window = FIRST_WINDOW;
            while (window >= bytes) {
              window /= 4;
            }
            windows.merge(topic, window, (before, next) -> Math.min(before / 4, next));
          }
        });
    return windows;
  }

  private void onStall(SourceRecord oldest, double splits, long nowMillis) {
    if (splits > 0) {
      onSplitting(nowMillis);
      return;
    }
    String topic = inspector.topic(oldest);
    boolean isRepeat =
        previous.isRecent(Reason.STALLED, suspectSinceMillis, REPEAT_MILLIS)
            && previous.topics().equals(topic);
    boolean waitsForTopic = isWaitingForTopic.getAsBoolean();
    // Without metrics, only a smaller window can rule out splitting.
    if (Double.isNaN(splits) && !waitsForTopic && !isRepeat && canShrink(topic)) {
      onSplitting(nowMillis);
      return;
    }
    boolean isMissing = isRepeat && waitsForTopic;
    boolean restarts = !isRepeat || isMissing || (stalls + 1) % STALLS_PER_RETRY == 0;
    LOG.warn(
        "Kafka is reachable, but has not acknowledged event [{}] for topic [{}] in {} seconds. {} [Hint: check that the topic exists, and that its partitions have a leader and enough in-sync replicas]",
        inspector.eventId(oldest),
        topic,
        (nowMillis - suspectSinceMillis) / 1_000,
        restarts ? "Restarting the task." : "Waiting, because a restart did not help.");
    if (restarts) {
      restart.accept(
          new RestartRequest(
              isMissing ? Reason.MISSING_TOPIC : Reason.STALLED,
              nowMillis,
              isMissing ? topics(topic) : topic,
              previous.windows()));
    }
  }

  private boolean canShrink(String topic) {
    return previous.windows().getOrDefault(topic, FIRST_WINDOW) > TopicLimits.SMALL
        && gate.bytesInFlight().getOrDefault(topic, 0L) > 2 * TopicLimits.SMALL;
  }

  /** Under exactly-once, the oldest record may only be waiting for the commit. */
  private String topics(String oldest) {
    return Stream.concat(Stream.of(oldest), gate.bytesInFlight().keySet().stream())
        .distinct()
        .limit(gate.isTransactional() ? MAX_NAMED_TOPICS : 1)
        .collect(Collectors.joining(","));
  }
}
