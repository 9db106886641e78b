package org.outboxconnect.spring.internal.idempotent;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.client.consumer.RecordPosition;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Runs inside the method's transaction, writes the inbox rows, and omits the duplicates. */
final class InboxAdvice implements MethodInterceptor {

  /** A call that does not come from the method's container has no record, and passes. */
  @Override
  public @Nullable Object invoke(MethodInvocation call) throws Throwable {
    Delivery delivery = Delivery.current();
    InboxBinding binding =
        delivery == null || delivery.isInMethod ? null : delivery.container.bindingOf(call);
    if (delivery == null || binding == null) {
      return call.proceed();
    }
    delivery.begin();
    delivery.isInMethod = true;
    TransactionSynchronizationManager.registerSynchronization(delivery);
    try {
      return applyNew(call, delivery, binding);
    } catch (Throwable failure) {
      // After a checked exception, Spring would commit the inbox row, and the retry would be
      // skipped.
      TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
      delivery.records.stream()
          .findFirst()
          .map(first -> new RecordPosition(first.topic(), first.partition(), first.offset()))
          .ifPresent(position -> binding.metrics().attemptFailed(position, 1, failure));
      throw failure;
    } finally {
      delivery.isInMethod = false;
    }
  }

  private static @Nullable Object applyNew(
      MethodInvocation call, Delivery delivery, InboxBinding binding) throws Throwable {
    long start = System.nanoTime();
    boolean isBatch = delivery.container.isBatch();
    @Nullable Object[] arguments = call.getArguments();
    List<? extends ConsumerRecord<?, ?>> records = delivery.records;
    List<UUID> ids = new ArrayList<>(records.size());
    for (ConsumerRecord<?, ?> record : records) {
      ids.add(
          binding.identify(
              record,
              delivery.container,
              isBatch ? elements(arguments, ids.size(), records.size(), binding) : arguments));
    }
    List<InboxOutcome> outcomes = binding.inbox().record(ids);
    int[] fresh =
        IntStream.range(0, ids.size())
            .filter(index -> outcomes.get(index) == InboxOutcome.FIRST_TIME)
            .toArray();
    delivery.given = select(records, fresh);
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void afterCommit() {
            binding
                .metrics()
                .applied(
                    fresh.length,
                    ids.size() - fresh.length,
                    Duration.ofNanos(System.nanoTime() - start));
          }
        });
    if (fresh.length == 0 && !ids.isEmpty()) {
      delivery.acknowledge();
      return null;
    }
    for (int i = 0; fresh.length < ids.size() && i < arguments.length; i++) {
      arguments[i] = arguments[i] instanceof List<?> list ? select(list, fresh) : arguments[i];
    }
    Object result = call.proceed();
    if (delivery.isRejected()) {
      TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
    }
    return result;
  }

  private static <T> List<T> select(List<T> all, int[] indexes) {
    List<T> indexed = new ArrayList<>(all); // the container's is linked
    List<T> selected = new ArrayList<>(indexes.length);
    IntStream.of(indexes).forEach(index -> selected.add(indexed.get(index)));
    return selected;
  }

  /** The arguments for one record of a batch. */
  private static @Nullable Object[] elements(
      @Nullable Object[] arguments, int index, int count, InboxBinding binding) {
    @Nullable Object[] elements = arguments.clone();
    for (int i = 0; i < elements.length; i++) {
      if (elements[i] instanceof List<?> list) {
        if (list.size() != count) {
          throw binding
              .method()
              .refusal(
                  "has a list that does not match its records. [Hint: let a RecordFilterStrategy filter the given list, or single records]");
        }
        elements[i] = list.get(index);
      }
    }
    return elements;
  }
}
