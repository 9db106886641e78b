package org.outboxconnect.spring.internal.idempotent;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElseGet;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.RecordPosition;
import org.outboxconnect.client.internal.ReplayCopies;
import org.outboxconnect.spring.internal.SpringInternals;
import org.outboxconnect.spring.internal.idempotent.Delivery.Poll;
import org.springframework.kafka.listener.AcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.listener.BatchAcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.listener.BatchListenerFailedException;
import org.springframework.kafka.listener.BatchMessageListener;
import org.springframework.kafka.listener.ListenerExecutionFailedException;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.listener.adapter.AbstractDelegatingMessageListenerAdapter;
import org.springframework.kafka.listener.adapter.FilteringBatchMessageListenerAdapter;
import org.springframework.kafka.listener.adapter.RecordFilterStrategy;
import org.springframework.kafka.support.Acknowledgment;

/**
 * Adapters that wrap each call of a Spring Kafka container's listener in a {@link Delivery}. The
 * delivery gives the inbox access to the call's records, and delays their acknowledgment until
 * after the commit.
 */
final class ListenerAdapters {
  private static final ThreadLocal<@Nullable Poll> UNFILTERED = new ThreadLocal<>();

  private ListenerAdapters() {}

  @SuppressWarnings("unchecked")
  static Object wrap(Object listener, IdempotentContainer container) {
    if (listener.getClass() == FilteringBatchMessageListenerAdapter.class) {
      return new FilteredBatches(
          (FilteringBatchMessageListenerAdapter<Object, Object>) listener, container);
    }
    return container.isBatch()
        ? new ForBatches((BatchMessageListener<Object, Object>) listener, container)
        : new ForRecords((MessageListener<Object, Object>) listener, container);
  }

  /**
   * Finds a {@code BatchListenerFailedException} in a chain of causes; null if there is none. That
   * exception can come from the listener method, or from the method's {@code
   * KafkaListenerErrorHandler}.
   */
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
      Delivery delivery =
          new Delivery(container, new Poll(List.of(record)), List.of(record), acknowledgment);
      delivery.run(() -> delegate.onMessage(record, delivery.acknowledgment(), consumer));
    }
  }

  /**
   * The adapter for a batch listener with a {@code RecordFilterStrategy}. It runs that filter
   * before the {@link Delivery} is created, because the filter can return a different list of
   * records, and the delivery needs the filtered list.
   */
  private static final class FilteredBatches
      extends FilteringBatchMessageListenerAdapter<Object, Object> {
    @SuppressWarnings("unchecked")
    FilteredBatches(
        FilteringBatchMessageListenerAdapter<Object, Object> original,
        IdempotentContainer container) {
      super(
          new ForBatches(original.getDelegate(), container),
          (RecordFilterStrategy<Object, Object>)
              requireNonNull(SpringInternals.FILTER.on(original)),
          Boolean.TRUE.equals(SpringInternals.ACK_DISCARDED.on(original)));
    }

    @Override
    public void onMessage(
        List<ConsumerRecord<Object, Object>> records,
        @Nullable Acknowledgment acknowledgment,
        @Nullable Consumer<?, ?> consumer) {
      UNFILTERED.set(new Poll(records));
      try {
        super.onMessage(records, acknowledgment, consumer);
      } finally {
        UNFILTERED.remove();
      }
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

    @Override
    public void onMessage(
        List<ConsumerRecord<Object, Object>> records,
        @Nullable Acknowledgment acknowledgment,
        @Nullable Consumer<?, ?> consumer) {
      Poll poll = requireNonNullElseGet(UNFILTERED.get(), () -> new Poll(records));
      List<List<ConsumerRecord<Object, Object>>> parts = partsOf(records);
      for (List<ConsumerRecord<Object, Object>> part : parts.subList(0, parts.size() - 1)) {
        deliver(poll, part, acknowledgment == null ? null : new Implied(), consumer);
      }
      deliver(poll, parts.getLast(), acknowledgment, consumer);
    }

    /**
     * Gives each replayed copy that may drop its follow-up events a part of its own, because
     * nothing shows for which record of a batch an event is written.
     */
    private List<List<ConsumerRecord<Object, Object>>> partsOf(
        List<ConsumerRecord<Object, Object>> records) {
      if (records.stream().noneMatch(this::asksToDrop)) {
        return List.of(records);
      }
      List<List<ConsumerRecord<Object, Object>>> parts = new ArrayList<>();
      for (ConsumerRecord<Object, Object> record : records) {
        if (parts.isEmpty() || asksToDrop(record) || asksToDrop(parts.getLast().getFirst())) {
          parts.add(new ArrayList<>());
        }
        parts.getLast().add(record);
      }
      return List.copyOf(parts);
    }

    private boolean asksToDrop(ConsumerRecord<?, ?> record) {
      Map<String, String> replay = ReplayCopies.headersOf(record);
      return !replay.isEmpty()
          && container.bindings.values().stream()
              .anyMatch(binding -> ReplayCopies.asksToDrop(binding.consumer(), replay));
    }

    private void deliver(
        Poll poll,
        List<ConsumerRecord<Object, Object>> records,
        @Nullable Acknowledgment acknowledgment,
        @Nullable Consumer<?, ?> consumer) {
      Delivery delivery = new Delivery(container, poll, records, acknowledgment);
      try {
        delivery.run(() -> delegate.onMessage(records, delivery.acknowledgment(), consumer));
      } catch (ListenerExecutionFailedException e) {
        BatchListenerFailedException partial = partialFailure(e);
        if (partial == null || delivery.given.isEmpty() || delivery.isInTransaction()) {
          throw e;
        }
        ConsumerRecord<?, ?> failed = delivery.recordOf(partial);
        String message = String.valueOf(e.getMessage());
        if (failed == null) {
          // The exception names no record of this batch, so the whole batch counts as failed.
          throw new ListenerExecutionFailedException(message, partial.getCause());
        }
        // The failure has rolled back the transaction of the whole batch, including the changes for
        // the records before the failed record. The container's error handler will nevertheless
        // commit the offsets of those earlier records, so Kafka will not redeliver them. Call the
        // listener again for the earlier records, so that they are not lost.
        applyAgain(records, delivery.polledBefore(List.of(failed)), acknowledgment, consumer);
        throw new ListenerExecutionFailedException(
            message,
            new BatchListenerFailedException(
                "The listener has failed", partial.getCause(), failed));
      }
      if (delivery.isRejected() && !delivery.isInTransaction()) {
        try {
          applyAgain(records, delivery.beforeRejected(), acknowledgment, consumer);
        } catch (ListenerExecutionFailedException e) {
          logger.warn(
              "The records before a nack have failed with %s, and are redelivered with it"
                  .formatted(e.getMostSpecificCause().getClass().getName()));
        }
      }
    }

    private void applyAgain(
        List<ConsumerRecord<Object, Object>> records,
        Set<RecordPosition> undone,
        @Nullable Acknowledgment acknowledgment,
        @Nullable Consumer<?, ?> consumer) {
      List<ConsumerRecord<Object, Object>> earlier = new ArrayList<>(records);
      earlier.removeIf(each -> !undone.contains(Delivery.positionOf(each)));
      if (!earlier.isEmpty()) {
        onMessage(earlier, acknowledgment == null ? null : new Implied(), consumer);
      }
    }
  }

  /**
   * An acknowledgment that does nothing, for a call that does not come from the container. A {@code
   * nack} is unsupported, and so fails the call.
   */
  static class Ignored implements Acknowledgment {
    @Override
    public void acknowledge() {}

    @Override
    public void acknowledge(int index) {}
  }

  /**
   * The acknowledgment for a second call of a batch listener. Suppose that a batch has the records
   * A, B and C, and that C fails or gets a {@code nack}. The whole transaction rolls back, so
   * {@link ForBatches} calls the listener a second time with A and B. Spring Kafka regards the
   * records before C as acknowledged. In the second call, A and B therefore count as acknowledged
   * even if the listener does not acknowledge them.
   */
  static final class Implied extends Ignored {}
}
