package org.outboxconnect.spring.internal.idempotent;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.DeadLetterReason;
import org.outboxconnect.client.consumer.internal.Failures;
import org.outboxconnect.contract.internal.Causes;
import org.outboxconnect.spring.internal.ConsumerStates;
import org.outboxconnect.spring.internal.SpringInternals;
import org.springframework.context.ApplicationContext;
import org.springframework.core.log.LogAccessor;
import org.springframework.kafka.listener.FailedRecordProcessor;
import org.springframework.kafka.listener.RetryListener;
import org.springframework.kafka.retrytopic.DestinationTopic;
import org.springframework.kafka.retrytopic.DestinationTopicResolver;
import org.springframework.kafka.retrytopic.RetryTopicHeaders;
import org.springframework.kafka.support.KafkaUtils;
import org.springframework.kafka.support.serializer.DeserializationException;

/**
 * Counts and logs the records that one listener container gives up: those that its error handler
 * sends to a dead-letter topic or drops. They have no row in the inbox, so only the application can
 * report them. Thread-safe.
 */
final class GivenUpRecords implements RetryListener {

  private static final LogAccessor LOG = new LogAccessor(GivenUpRecords.class);

  private final IdempotentContainer hooked;
  private final ApplicationContext context;
  private volatile @Nullable Object watched;

  GivenUpRecords(IdempotentContainer hooked, ApplicationContext context) {
    this.hooked = hooked;
    this.context = context;
  }

  /**
   * Joins the retry listeners of the container's current error handler. Call it repeatedly, because
   * retry topics replace the handler after the container was created.
   */
  void watchErrorHandler() {
    Object handler =
        requireNonNullElse(
            hooked.container.getCommonErrorHandler(), hooked.container.getAfterRollbackProcessor());
    if (handler.equals(watched)) {
      return;
    }
    // Several containers can share one handler.
    synchronized (GivenUpRecords.class) {
      if (handler instanceof FailedRecordProcessor processor) {
        join(processor);
      } else if (!(handler instanceof RetryingErrorHandler)) {
        // Such a handler tells nobody what it gives up, so a count of 0 would be a guess.
        consumers().forEach(context.getBean(ConsumerStates.class)::omitDeadLetterCount);
      }
      watched = handler;
    }
  }

  @SuppressWarnings("unchecked")
  private void join(FailedRecordProcessor processor) {
    List<RetryListener> listeners =
        new ArrayList<>(
            (List<RetryListener>) requireNonNull(SpringInternals.RETRY_LISTENERS.on(processor)));
    if (!listeners.contains(this)) {
      listeners.add(this);
      processor.setRetryListeners(listeners.toArray(RetryListener[]::new));
    }
  }

  @Override
  public void failedDelivery(
      ConsumerRecord<?, ?> record, @Nullable Exception failure, int attempt) {}

  @Override
  public void recovered(ConsumerRecords<?, ?> records, Exception failure) {
    records.forEach(record -> recovered(record, failure));
  }

  @Override
  public void recovered(ConsumerRecord<?, ?> record, @Nullable Exception failure) {
    boolean isOwn =
        Objects.equals(KafkaUtils.getConsumerGroupId(), hooked.container.getGroupId())
            && hooked.reads(record.topic());
    try {
      if (failure != null && isOwn && isLastAttempt(record, failure)) {
        report(record, reasonOf(failure), Failures.describe(Causes.root(failure)));
      }
    } catch (RuntimeException e) {
      // Spring would take this for a failed recovery, and send the dead letter again.
      LOG.warn(e, "Cannot count a record that the error handler has given up");
    }
  }

  /** Reports a record whose transaction has rolled back, although the listener has returned. */
  void swallowed(ConsumerRecord<?, ?> record) {
    report(
        record,
        DeadLetterReason.FAILED,
        "a rollback that the container was not told of, unless your errorHandler seeks back");
  }

  /**
   * Whether the listener will not get the record again. With retry topics, an error handler also
   * "recovers" a record by moving it to the next retry topic. A record that fails in the
   * dead-letter topic has already been counted.
   */
  private boolean isLastAttempt(ConsumerRecord<?, ?> record, Exception failure) {
    if (hooked.main == null && !hooked.hasRetryTopics) {
      return true;
    }
    String mainId =
        requireNonNull(requireNonNullElse(hooked.main, hooked).container.getListenerId());
    DestinationTopicResolver topics = context.getBean(DestinationTopicResolver.class);
    if (requireNonNull(topics.getDestinationTopicByName(mainId, record.topic())).isDltTopic()) {
      return false;
    }
    DestinationTopic next =
        topics.resolveDestinationTopic(
            mainId,
            record.topic(),
            (int) number(record, RetryTopicHeaders.DEFAULT_HEADER_ATTEMPTS, 1),
            failure,
            number(
                record, RetryTopicHeaders.DEFAULT_HEADER_ORIGINAL_TIMESTAMP, record.timestamp()));
    return next.isDltTopic() || next.isNoOpsTopic();
  }

  private static long number(ConsumerRecord<?, ?> record, String name, long fallback) {
    Header header = record.headers().lastHeader(name);
    return header == null || header.value() == null || header.value().length == 0
        ? fallback
        : new BigInteger(header.value()).longValue();
  }

  private static DeadLetterReason reasonOf(Exception failure) {
    return Causes.of(failure, DeserializationException.class).findAny().isPresent()
        ? DeadLetterReason.UNREADABLE
        : DeadLetterReason.FAILED;
  }

  private void report(ConsumerRecord<?, ?> record, DeadLetterReason reason, String cause) {
    for (String consumer : consumers()) {
      LOG.warn(
          "Consumer [%s] has given up record %s-%d@%d%s after %s. [Hint: if the error handler has a dead-letter topic, the record is there]"
              .formatted(
                  consumer,
                  record.topic(),
                  record.partition(),
                  record.offset(),
                  Failures.trace(record),
                  cause));
      context
          .getBean(ConsumerStates.class)
          .metrics(consumer)
          .deadLettered(Delivery.positionOf(record), reason, 1);
    }
  }

  private List<String> consumers() {
    return hooked.bindings.values().stream().map(InboxBinding::consumer).distinct().toList();
  }
}
