package org.outboxconnect.spring.internal.inbox;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.IdentifyBy;
import org.outboxconnect.client.consumer.KeyPolicy;
import org.outboxconnect.client.consumer.TransactionPer;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.convert.DurationUnit;

/**
 * Settings for all inbox listeners.
 *
 * @param autoStartup Whether the listeners start with the application.
 * @param concurrency Number of Kafka consumers for each consumer name. A KafkaListener uses its own
 *     concurrency instead.
 * @param parallelKeys Number of keys that each Kafka consumer of the InboxEventListener methods
 *     handles at the same time. A failing event then delays only its key. By default, it handles
 *     one event at a time.
 * @param attempts Number of attempts before an event is dead-lettered. Retries after a database
 *     outage do not count.
 * @param firstBackoff Delay before the first retry. It doubles with each further retry.
 * @param maxBackoff Longest delay between retries.
 * @param maxWait How long a partition waits for a dependency that is down before failures count as
 *     attempts. With 0, every failure counts.
 * @param slowAfter Time after which a running listener is logged and shown in the health details.
 * @param timeout Time after which a running listener is interrupted, which counts as an attempt. By
 *     default there is none.
 * @param redriveInterval Time between automatic redrives of the dead letters. By default there are
 *     none.
 * @param logExceptionMessages Whether to log the messages of a listener's exceptions, which may
 *     quote payloads.
 * @param transactionPer Whether a transaction covers one record or a whole poll. A batch is faster,
 *     but one failure repeats it.
 * @param keyPolicy Whether later events of a key wait while an earlier one is a dead letter.
 * @param identifyBy What identifies a record. An IdFunction bean takes precedence.
 * @param createDeadLetterTopic Whether to create a missing dead-letter topic.
 * @param acceptExpiringDeadLetters Whether a consumer starts although its dead-letter topic has a
 *     finite retention or is compacted.
 * @param mirroredTopics For Idempotent listeners: maps the name of a mirrored topic to the name of
 *     the original topic, so that the records which they have already read there count as
 *     duplicates.
 * @param pruning Pruning of the inbox table.
 */
@ConfigurationProperties("outbox.listener")
public record ListenerProperties(
    @DefaultValue("true") boolean autoStartup,
    @DefaultValue("1") int concurrency,
    @Nullable Integer parallelKeys,
    @DefaultValue("5") int attempts,
    @DefaultValue("1s") Duration firstBackoff,
    @DefaultValue("30s") Duration maxBackoff,
    @DefaultValue("10m") @DurationUnit(ChronoUnit.SECONDS) Duration maxWait,
    @DefaultValue("1m") @DurationUnit(ChronoUnit.SECONDS) Duration slowAfter,
    @DurationUnit(ChronoUnit.SECONDS) @Nullable Duration timeout,
    @DurationUnit(ChronoUnit.SECONDS) @Nullable Duration redriveInterval,
    @DefaultValue("false") boolean logExceptionMessages,
    @DefaultValue("record") TransactionPer transactionPer,
    @DefaultValue("wait") KeyPolicy keyPolicy,
    @DefaultValue("event-id") IdentifyBy identifyBy,
    @DefaultValue("true") boolean createDeadLetterTopic,
    @DefaultValue("false") boolean acceptExpiringDeadLetters,
    @DefaultValue Map<String, String> mirroredTopics,
    @DefaultValue Pruning pruning) {

  /** Rejects a concurrency that would start no consumer, and parallel keys that cannot work. */
  public ListenerProperties {
    if (concurrency < 1) {
      throw new IllegalArgumentException(
          "outbox.listener.concurrency is %d, expected at least 1. [Hint: to keep the listeners stopped, set outbox.listener.auto-startup=false]"
              .formatted(concurrency));
    }
    if (parallelKeys != null && (parallelKeys < 1 || parallelKeys > 1024)) {
      throw new IllegalArgumentException(
          "outbox.listener.parallel-keys is %d, expected 1 to 1024. [Hint: remove it to handle one event at a time]"
              .formatted(parallelKeys));
    }
    if (parallelKeys != null && transactionPer == TransactionPer.BATCH) {
      throw new IllegalArgumentException(
          "outbox.listener.parallel-keys needs a transaction for each record, but outbox.listener.transaction-per is batch. [Hint: remove one of the two]");
    }
  }

  /**
   * Pruning of the inbox table.
   *
   * @param keep How long the inbox keeps an event ID. Nothing is pruned while Kafka could still
   *     redeliver an event of that age.
   * @param acceptOffsetsSetBack Whether to assume that nobody resets the groups' offsets to an
   *     earlier position.
   * @param acceptOffsetsExpire Whether to assume that the groups are never inactive long enough for
   *     their offsets to expire.
   */
  public record Pruning(
      @DefaultValue("30d") @DurationUnit(ChronoUnit.DAYS) Duration keep,
      @DefaultValue("false") boolean acceptOffsetsSetBack,
      @DefaultValue("false") boolean acceptOffsetsExpire) {}
}
