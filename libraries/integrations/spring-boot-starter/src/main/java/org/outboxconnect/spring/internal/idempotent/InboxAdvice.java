package org.outboxconnect.spring.internal.idempotent;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.internal.ReplayCopies;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Intercepts the calls of an {@code @Idempotent} listener method. It runs inside that method's
 * transaction, writes an inbox row for each record, and keeps duplicate records from reaching the
 * method.
 */
final class InboxAdvice implements MethodInterceptor {

  /**
   * Calls the method with the records that are new. A call that does not come from the method's
   * listener container, such as a direct call by the application, has no Kafka record. Such a call
   * proceeds unchanged.
   */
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
      // Roll back after any exception. By default, Spring commits after a checked exception. The
      // inbox row would then be stored, and the retry of the record would be skipped as a
      // duplicate.
      TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
      delivery.records.stream()
          .findFirst()
          .map(Delivery::positionOf)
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
    List<InboxBinding.Identity> ids = new ArrayList<>(records.size());
    List<BooleanSupplier> wasAppliedEarlier = new ArrayList<>(records.size());
    for (ConsumerRecord<?, ?> record : records) {
      @Nullable Object[] own =
          isBatch ? elements(arguments, ids.size(), records.size(), binding) : arguments;
      ids.add(binding.identify(record, delivery.container, own));
      wasAppliedEarlier.add(() -> binding.wasAppliedEarlier(record, delivery.container, own));
    }
    List<StoredRecord> stored = StoredRecord.record(binding, records, ids);
    int[] fresh = findNew(binding, records, stored, wasAppliedEarlier);
    delivery.given = select(records, fresh);
    // ListenerAdapters gives each copy that asks to drop its follow-ups a call of its own.
    if (fresh.length == 1
        && stored.get(fresh[0]).isRepeated()
        && ReplayCopies.asksToDrop(
            binding.consumer(), ReplayCopies.headersOf(delivery.given.getFirst()))) {
      delivery.dropFollowUps(binding.metrics());
    }
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void afterCommit() {
            delivery.committedIds =
                select(stored, fresh).stream()
                    .map(each -> each.inserted().getFirst().rowId())
                    .toList();
            binding.duplicates().note(fresh.length, ids.size() - fresh.length);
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
    // Replace each list argument of a batch with a copy that omits the duplicates. Copy even if
    // there are no duplicates. The argument can be the container's own list of records, which must
    // stay intact even if the method sorts or empties its argument.
    for (int i = 0; isBatch && i < arguments.length; i++) {
      arguments[i] = arguments[i] instanceof List<?> list ? select(list, fresh) : arguments[i];
    }
    Object result = call.proceed();
    if (delivery.isRejected()) {
      TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
    } else if (delivery.container.hasManualAcks()) {
      binding
          .manualAcks()
          .omitUnacknowledged(
              delivery, select(stored, fresh).stream().map(StoredRecord::inserted).toList());
    }
    return result;
  }

  /** Returns the indexes of the records that are new, and that no earlier release has applied. */
  private static int[] findNew(
      InboxBinding binding,
      List<? extends ConsumerRecord<?, ?>> records,
      List<StoredRecord> stored,
      List<BooleanSupplier> wasAppliedEarlier) {
    int[] fresh = new int[stored.size()];
    int count = 0;
    int index = 0;
    for (ConsumerRecord<?, ?> record : records) {
      StoredRecord each = stored.get(index);
      if (!each.own().isEmpty()) {
        binding.noteContent(each.own().getLast().entry().rowId(), record);
      }
      if (each.isNew() && !wasAppliedEarlier.get(index).getAsBoolean()) {
        fresh[count++] = index;
      }
      index++;
    }
    return Arrays.copyOf(fresh, count);
  }

  private static <T> List<T> select(List<T> all, int[] indexes) {
    // Copy the list first, because the container passes a linked list, in which access by index is
    // slow.
    List<T> indexed = new ArrayList<>(all);
    List<T> selected = new ArrayList<>(indexes.length);
    for (int index : indexes) {
      selected.add(indexed.get(index));
    }
    return selected;
  }

  /**
   * Returns the arguments for one record of a batch, by replacing each list argument with its
   * element at this index.
   */
  private static @Nullable Object[] elements(
      @Nullable Object[] arguments, int index, int count, InboxBinding binding) {
    @Nullable Object[] elements = arguments.clone();
    for (int i = 0; i < elements.length; i++) {
      if (elements[i] instanceof List<?> list) {
        if (list.size() != count) {
          throw binding
              .method()
              .refusal(
                  "has a list that does not match its records. [Hint: let the converter return one element for each record, and drop records with a RecordFilterStrategy]");
        }
        elements[i] = list.get(index);
      }
    }
    return elements;
  }
}
