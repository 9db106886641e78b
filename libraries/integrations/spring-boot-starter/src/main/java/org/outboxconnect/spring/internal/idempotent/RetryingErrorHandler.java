package org.outboxconnect.spring.internal.idempotent;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RecordDeserializationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.WakeupException;
import org.outboxconnect.client.consumer.internal.Failures;
import org.outboxconnect.client.internal.Redacted;
import org.outboxconnect.contract.internal.Causes;
import org.springframework.core.log.LogAccessor;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;
import org.springframework.kafka.listener.BatchListenerFailedException;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.listener.SeekUtils;
import org.springframework.kafka.listener.adapter.AsyncRepliesAware;
import org.springframework.kafka.support.TopicPartitionOffset;
import org.springframework.util.backoff.FixedBackOff;

/**
 * The error handler of a listener with an inbox, if its application has none of its own. It retries
 * a failed record until the record is applied. Spring Kafka's default handler would skip the record
 * after ten immediate attempts, so a short outage of the database would lose records.
 *
 * <p>During the backoff, only the record's partition is paused. The consumer keeps polling, so it
 * stays in its group and serves its other partitions. Thread-safe.
 */
final class RetryingErrorHandler implements CommonErrorHandler {
  private static final LogAccessor LOG = new LogAccessor(RetryingErrorHandler.class);
  private static final long FIRST_BACKOFF_MILLIS = 100;
  private static final long MAX_BACKOFF_MILLIS = 10_000;

  /** A failure is logged at its first attempt, and then about once a minute. */
  private static final int ATTEMPTS_PER_LOG_LINE = 8;

  private final boolean logsMessages;
  private final Map<TopicPartition, Failure> failures = new ConcurrentHashMap<>();

  /** The most recent record of a partition that has failed, and how often it has failed. */
  private record Failure(long offset, int attempts) {}

  /**
   * @param logsMessages whether the log shows the messages of exceptions, which can quote a record
   */
  private RetryingErrorHandler(boolean logsMessages) {
    this.logsMessages = logsMessages;
  }

  /**
   * Gives the container this handler, unless the application handles its failures. The application
   * does that if it has set an error handler, or a transaction manager, whose rollback an error
   * handler would prevent. Retry topics replace the handler later with their own.
   */
  static void setUnlessHandled(
      AbstractMessageListenerContainer<?, ?> container, boolean logsMessages) {
    ContainerProperties properties = container.getContainerProperties();
    if (container.getCommonErrorHandler() == null
        && !UnsafeSettings.hasTransactionManager(properties)) {
      boolean isAsync =
          properties.isAsyncAcks()
              || (properties.getMessageListener() instanceof AsyncRepliesAware listener
                  && listener.isAsyncReplies());
      container.setCommonErrorHandler(
          isAsync ? forAsyncAcks() : new RetryingErrorHandler(logsMessages));
    }
  }

  /**
   * Returns a handler that never skips a record, for a container with {@code asyncAcks}. Such a
   * container stays paused after a failure unless the handler is one of Spring Kafka's own.
   */
  private static CommonErrorHandler forAsyncAcks() {
    DefaultErrorHandler handler =
        new DefaultErrorHandler(new FixedBackOff(1_000, FixedBackOff.UNLIMITED_ATTEMPTS));
    handler.setClassifications(Map.of(), true);
    return handler;
  }

  /** Handles the failure of a record listener. The first of the records is the failed one. */
  @Override
  public void handleRemaining(
      Exception failure,
      List<ConsumerRecord<?, ?>> records,
      Consumer<?, ?> consumer,
      MessageListenerContainer container) {
    SeekUtils.seekPartitions(consumer, firstOffsets(records), LOG);
    retryLater("Record", firstOffsets(records.subList(0, 1)), failure, container);
  }

  /**
   * Handles the failure of a batch listener. The whole batch is read again, and the inbox skips the
   * records that have been applied.
   */
  @Override
  public void handleBatch(
      Exception failure,
      ConsumerRecords<?, ?> batch,
      Consumer<?, ?> consumer,
      MessageListenerContainer container,
      Runnable invokeListener) {
    List<ConsumerRecord<?, ?>> records = new ArrayList<>();
    batch.forEach(records::add);
    SeekUtils.seekPartitions(consumer, firstOffsets(records), LOG);
    ConsumerRecord<?, ?> named =
        Causes.of(failure, BatchListenerFailedException.class)
            .findFirst()
            .map(BatchListenerFailedException::getRecord)
            .orElse(null);
    if (named == null) {
      retryLater("The batch that begins with record", firstOffsets(records), failure, container);
    } else {
      retryLater("Record", firstOffsets(List.of(named)), failure, container);
    }
  }

  /** Handles a failure that does not come from the listener. */
  @Override
  public void handleOtherException(
      Exception failure,
      Consumer<?, ?> consumer,
      MessageListenerContainer container,
      boolean isBatchListener) {
    if (failure instanceof RecordDeserializationException unreadable) {
      Map<TopicPartition, Long> position = Map.of(unreadable.topicPartition(), unreadable.offset());
      retryLater("Record", position, failure, container);
    } else {
      LOG.error(failure, "The consumer of group [%s] has failed".formatted(container.getGroupId()));
      rewind(consumer, container);
    }
  }

  /**
   * Moves the consumer back to its committed offsets, or stops the container if that is impossible.
   * The failure may have made the container drop the rest of a poll, for example if it came from a
   * commit or an interceptor. The next commit would pass those records.
   */
  private static void rewind(Consumer<?, ?> consumer, MessageListenerContainer container) {
    while (container.isRunning()) {
      try {
        Map<TopicPartition, OffsetAndMetadata> committed =
            consumer.committed(consumer.assignment());
        for (TopicPartition partition : consumer.assignment()) {
          OffsetAndMetadata offset = committed.get(partition);
          if (offset == null) {
            consumer.seekToBeginning(List.of(partition));
          } else if (offset.offset() < consumer.position(partition)) {
            consumer.seek(partition, offset);
          }
        }
        return;
      } catch (WakeupException | TimeoutException temporary) {
        LOG.debug(temporary, "Reading the committed offsets again");
      } catch (RuntimeException e) {
        LOG.error(
            e,
            "The listener of group [%s] stops, because it cannot return to its committed offsets, and could skip records. [Hint: fix the cause, and restart the application]"
                .formatted(container.getGroupId()));
        container.stopAbnormally(() -> {});
        return;
      }
    }
  }

  private static Map<TopicPartition, Long> firstOffsets(List<ConsumerRecord<?, ?>> records) {
    Map<TopicPartition, Long> offsets = new LinkedHashMap<>();
    records.forEach(each ->
        offsets.putIfAbsent(new TopicPartition(each.topic(), each.partition()), each.offset()));
    return offsets;
  }

  private void retryLater(
      String subject,
      Map<TopicPartition, Long> offsets,
      Exception failure,
      MessageListenerContainer container) {
    offsets.forEach((partition, offset) -> {
      int attempts = failedAttempts(partition, offset) + 1;
      failures.put(partition, new Failure(offset, attempts));
      pause(container, partition, backoffMillis(attempts));
      if (attempts % ATTEMPTS_PER_LOG_LINE == 1) {
        LOG.error(
            logsMessages ? failure : new Redacted(failure, Failures::describe),
            "%s %s@%d has failed in group [%s], at attempt %d. It is retried until it succeeds, and the later records of its partition wait. [Hint: to move a record that keeps failing to a dead-letter topic, define a DefaultErrorHandler bean with a DeadLetterPublishingRecoverer; see docs/guides/spring-boot-consuming.md#failures-of-an-idempotent-listener]"
                .formatted(subject, partition, offset, container.getGroupId(), attempts));
      }
    });
  }

  private int failedAttempts(TopicPartition partition, long offset) {
    Failure last = failures.get(partition);
    return last != null && last.offset == offset ? last.attempts : 0;
  }

  /**
   * Returns a backoff that doubles with each attempt. It has a random part, so that the partitions
   * of a failed batch resume at different times, and the healthy ones get batches of their own.
   */
  private static long backoffMillis(int attempts) {
    long limit = Math.min(MAX_BACKOFF_MILLIS, FIRST_BACKOFF_MILLIS << Math.min(attempts - 1, 20));
    return ThreadLocalRandom.current().nextLong(limit / 2, limit + 1);
  }

  /** Pauses a partition for a time. A partition that the application has paused stays paused. */
  private static void pause(
      MessageListenerContainer container, TopicPartition partition, long millis) {
    if (!isPaused(container, partition)) {
      container.pausePartition(partition);
      CompletableFuture.delayedExecutor(millis, MILLISECONDS, Runnable::run)
          .execute(() -> container.resumePartition(partition));
    }
  }

  /** Asks the child containers, because before Spring Kafka 4 only they record a pause. */
  private static boolean isPaused(MessageListenerContainer container, TopicPartition partition) {
    return container instanceof ConcurrentMessageListenerContainer<?, ?> parent
        ? parent.getContainers().stream()
            .anyMatch(each -> each.isPartitionPauseRequested(partition))
        : container.isPartitionPauseRequested(partition);
  }

  @Override
  public boolean seeksAfterHandling() {
    return true;
  }

  /** Returns false, because the container would otherwise commit the offset of a failed record. */
  @Override
  public boolean isAckAfterHandle() {
    return false;
  }

  @Override
  public boolean deliveryAttemptHeader() {
    return true;
  }

  @Override
  public int deliveryAttempt(TopicPartitionOffset record) {
    Long offset = record.getOffset();
    return offset == null ? 1 : failedAttempts(record.getTopicPartition(), offset) + 1;
  }
}
