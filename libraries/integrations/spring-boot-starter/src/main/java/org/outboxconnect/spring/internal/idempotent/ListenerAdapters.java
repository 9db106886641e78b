package org.outboxconnect.spring.internal.idempotent;

import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.listener.AcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.listener.BatchAcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.listener.BatchListenerFailedException;
import org.springframework.kafka.listener.BatchMessageListener;
import org.springframework.kafka.listener.ListenerExecutionFailedException;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.listener.adapter.AbstractDelegatingMessageListenerAdapter;
import org.springframework.kafka.support.Acknowledgment;

/** Wrap each call of a container's listener in a {@link Delivery}. */
final class ListenerAdapters {
  private ListenerAdapters() {}

  /** It can come from the method, or from its {@code KafkaListenerErrorHandler}. */
  private static @Nullable BatchListenerFailedException partialFailure(
      @Nullable Throwable failure) {
    return failure == null || failure instanceof BatchListenerFailedException
        ? (BatchListenerFailedException) failure
        : partialFailure(failure.getCause());
  }

  static final class ForRecords
      extends AbstractDelegatingMessageListenerAdapter<MessageListener<Object, Object>>
      implements AcknowledgingConsumerAwareMessageListener<Object, Object> {
    private final IdempotentContainer container;

    ForRecords(MessageListener<Object, Object> listener, IdempotentContainer container) {
      super(listener);
      this.container = container;
    }

    @Override
    public void onMessage(
        ConsumerRecord<Object, Object> record,
        @Nullable Acknowledgment acknowledgment,
        @Nullable Consumer<?, ?> consumer) {
      Delivery delivery = new Delivery(container, List.of(record), acknowledgment);
      delivery.run(() -> delegate.onMessage(record, delivery.acknowledgment(), consumer));
    }
  }

  static final class ForBatches
      extends AbstractDelegatingMessageListenerAdapter<BatchMessageListener<Object, Object>>
      implements BatchAcknowledgingConsumerAwareMessageListener<Object, Object> {
    private final IdempotentContainer container;

    ForBatches(BatchMessageListener<Object, Object> listener, IdempotentContainer container) {
      super(listener);
      this.container = container;
    }

    /** The list is shared with the delivery, because a record filter removes elements from it. */
    @Override
    public void onMessage(
        List<ConsumerRecord<Object, Object>> records,
        @Nullable Acknowledgment acknowledgment,
        @Nullable Consumer<?, ?> consumer) {
      Delivery delivery = new Delivery(container, records, acknowledgment);
      try {
        delivery.run(() -> delegate.onMessage(records, delivery.acknowledgment(), consumer));
      } catch (ListenerExecutionFailedException e) {
        BatchListenerFailedException partial = partialFailure(e);
        ConsumerRecord<?, ?> failed = partial == null ? null : delivery.recordOf(partial);
        if (partial == null || failed == null || delivery.isInTransaction()) {
          throw e;
        }
        // The error handler commits the offsets before the failed record, whose effects were rolled
        // back with it.
        List<ConsumerRecord<Object, Object>> earlier =
            new ArrayList<>(records.subList(0, records.indexOf(failed)));
        if (!earlier.isEmpty()) {
          onMessage(earlier, acknowledgment == null ? null : new Ignored(), consumer);
        }
        throw new ListenerExecutionFailedException(
            e.getMessage(),
            new BatchListenerFailedException(
                "The listener has failed", partial.getCause(), failed));
      }
    }
  }

  /**
   * For a call that is not the container's. A {@code nack} is unsupported, and so fails the call.
   */
  static final class Ignored implements Acknowledgment {
    @Override
    public void acknowledge() {}

    @Override
    public void acknowledge(int index) {}
  }
}
