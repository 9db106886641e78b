package org.outboxconnect.micrometer;

import static java.util.Objects.requireNonNull;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.ConsumerState;
import org.outboxconnect.client.consumer.DeadLetterReason;
import org.outboxconnect.client.consumer.InboxListener;
import org.outboxconnect.client.consumer.RecordPosition;

/**
 * Records an inbox consumer's activity as Micrometer meters. Pass an instance to the method {@code
 * listener(…)} of the consumer's builder. Each meter exists from the start, with the value 0, and
 * has the tag {@code consumer}. No meter contains data from a record.
 *
 * <ul>
 *   <li>{@code outbox.inbox.messages}, counter, tag {@code outcome} ({@code first_time}, {@code
 *       duplicate}, {@code unhandled}): messages of committed transactions. The outcome {@code
 *       unhandled} counts the records that the consumer's filter has rejected
 *   <li>{@code outbox.inbox.transactions}, timer: committed transactions, including the time in the
 *       handler
 *   <li>{@code outbox.inbox.attempt.failures}, counter: failed attempts to apply an individual
 *       record
 *   <li>{@code outbox.inbox.dead.letters}, counter, tag {@code reason}: records that were
 *       dead-lettered
 *   <li>{@code outbox.inbox.follow.ups.dropped}, counter: events that the consumer has not
 *       published, because it wrote them for a replay with {@code --follow-ups drop}
 *   <li>{@code outbox.inbox.database.troubles}, counter: transactions that were retried because of
 *       a database problem
 *   <li>{@code outbox.inbox.payload.store.failures}, counter: failed attempts to fetch a payload
 *       from external storage such as S3. The consumer retries after such a failure
 *   <li>{@code outbox.inbox.partitions}, gauge: partitions that are assigned to this instance
 *   <li>{@code outbox.inbox.handler.running}, gauge: seconds that the current call of the handler
 *       has run; needs {@link #observe}
 *   <li>{@code outbox.inbox.partitions.waiting}, gauge: partitions that wait because a service that
 *       the handler needs is down, or because Kafka has deleted their unread records; needs {@link
 *       #observe}
 *   <li>{@code outbox.inbox.partitions.lost}, counter: partitions that this instance lost without
 *       advance notice. The consumer group may have given them to other instances before this
 *       instance noticed the loss
 * </ul>
 *
 * <p>Thread-safe. Create one instance for each consumer of a process.
 */
public final class InboxMetrics implements InboxListener {

  private final Counter firstTimes;
  private final Counter duplicates;
  private final Counter unhandled;
  private final Timer transactions;
  private final Counter attemptFailures;
  private final Counter droppedFollowUps;
  private final MeterRegistry registry;
  private final Tags tags;
  private final Counter databaseTroubles;
  private final Counter payloadStoreFailures;
  private final AtomicInteger partitions = new AtomicInteger();
  private final Counter partitionsLost;
  private volatile Supplier<ConsumerState> state = () -> ConsumerState.IDLE;

  /**
   * Registers the meters.
   *
   * @param consumer the value of tag {@code consumer}: the consumer's name
   */
  public InboxMetrics(MeterRegistry registry, String consumer) {
    this.registry = requireNonNull(registry, "registry");
    this.tags = Tags.of(Tag.of("consumer", requireNonNull(consumer, "consumer")));
    firstTimes = messages(registry, tags, "first_time");
    duplicates = messages(registry, tags, "duplicate");
    unhandled = messages(registry, tags, "unhandled");
    Gauge.builder(
            "outbox.inbox.handler.running", () -> state.get().handlerTime().toMillis() / 1000.0)
        .baseUnit("seconds")
        .tags(tags)
        .register(registry);
    Gauge.builder("outbox.inbox.partitions.waiting", () -> state.get().waitingPartitions().size())
        .tags(tags)
        .register(registry);
    transactions = Timer.builder("outbox.inbox.transactions").tags(tags).register(registry);
    attemptFailures = registry.counter("outbox.inbox.attempt.failures", tags);
    for (DeadLetterReason reason : DeadLetterReason.values()) {
      var _ = deadLetters(reason);
    }
    droppedFollowUps = registry.counter("outbox.inbox.follow.ups.dropped", tags);
    databaseTroubles = registry.counter("outbox.inbox.database.troubles", tags);
    payloadStoreFailures = registry.counter("outbox.inbox.payload.store.failures", tags);
    partitionsLost = registry.counter("outbox.inbox.partitions.lost", tags);
    Gauge.builder("outbox.inbox.partitions", partitions, AtomicInteger::get)
        .tags(tags)
        .strongReference(true)
        .register(registry);
  }

  /**
   * Sets the source from which the gauges {@code outbox.inbox.handler.running} and {@code
   * outbox.inbox.partitions.waiting} read the consumer's state. Call it as {@code
   * metrics.observe(consumer::state)}.
   */
  public void observe(Supplier<ConsumerState> state) {
    this.state = requireNonNull(state, "state");
  }

  @Override
  public void unhandled(RecordPosition position, @Nullable String eventType) {
    unhandled.increment();
  }

  private static Counter messages(MeterRegistry registry, Tags tags, String outcome) {
    return registry.counter("outbox.inbox.messages", tags.and("outcome", outcome));
  }

  @Override
  public void applied(int firstTime, int repeats, Duration took) {
    firstTimes.increment(firstTime);
    duplicates.increment(repeats);
    transactions.record(took);
  }

  @Override
  public void attemptFailed(RecordPosition position, int attempt, Throwable failure) {
    attemptFailures.increment();
  }

  @Override
  public void deadLettered(RecordPosition position, DeadLetterReason reason, int attempts) {
    deadLetters(reason).increment();
  }

  /** Registers the counter again if it was removed, because its first value of 0 was unproven. */
  private Counter deadLetters(DeadLetterReason reason) {
    return registry.counter(
        "outbox.inbox.dead.letters", tags.and("reason", reason.name().toLowerCase(Locale.ROOT)));
  }

  @Override
  public void followUpsDropped(int events) {
    droppedFollowUps.increment(events);
  }

  @Override
  public void partitionsAssigned(int assigned) {
    partitions.addAndGet(assigned);
  }

  @Override
  public void partitionsRevoked(int revoked, boolean lost) {
    partitions.addAndGet(-revoked);
    if (lost) {
      partitionsLost.increment(revoked);
    }
  }

  @Override
  public void databaseTrouble(int failures, Throwable failure) {
    databaseTroubles.increment();
  }

  @Override
  public void payloadStoreFailed(int failures, Throwable failure) {
    payloadStoreFailures.increment();
  }
}
