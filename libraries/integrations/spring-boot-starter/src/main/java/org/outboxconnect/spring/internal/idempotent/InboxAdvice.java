package org.outboxconnect.spring.internal.idempotent;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.InboxOutcome;
import org.springframework.kafka.listener.BatchListenerFailedException;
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
    List<List<UUID>> ids = new ArrayList<>(records.size());
    List<BooleanSupplier> wasAppliedEarlier = new ArrayList<>(records.size());
    for (ConsumerRecord<?, ?> record : records) {
      @Nullable Object[] own =
          isBatch ? elements(arguments, ids.size(), records.size(), binding) : arguments;
      ids.add(binding.identify(record, delivery.container, own));
      wasAppliedEarlier.add(() -> binding.wasAppliedEarlier(record, delivery.container, own));
    }
    int[] fresh = recordNew(binding, ids, wasAppliedEarlier);
    delivery.given = select(records, fresh);
    refuseReusedIds(delivery, binding, ids, fresh);
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void afterCommit() {
            delivery.committedIds = select(ids, fresh);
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
      binding.manualAcks().omitUnacknowledged(delivery, select(ids, fresh));
    }
    return result;
  }

  /**
   * Fails the first record that only looks like a duplicate, because it has the event ID of a
   * record with another key or event type.
   */
  private static void refuseReusedIds(
      Delivery delivery, InboxBinding binding, List<List<UUID>> ids, int[] fresh) {
    EventIdOwners.Check check = binding.owners().new Check(binding.inbox(), binding.manager());
    TransactionSynchronizationManager.registerSynchronization(check);
    int index = 0;
    for (ConsumerRecord<?, ?> record : delivery.records) {
      if (ids.get(index).isEmpty()) {
        index++;
        continue;
      }
      // Take the last ID, which a mirror shares with its original topic.
      UUID id = ids.get(index).get(ids.get(index).size() - 1);
      if (binding.usesEventId(record)) {
        if (Arrays.binarySearch(fresh, index) >= 0) {
          check.claim(id, record);
        } else if (check.isReuse(id, record)) {
          ReusedEventIdException reuse = new ReusedEventIdException();
          throw delivery.container.isBatch()
              ? new BatchListenerFailedException("A record reuses an event ID", reuse, record)
              : reuse;
        }
      }
      binding.noteContent(id, record);
      index++;
    }
  }

  /**
   * Writes the records' IDs to the inbox, and returns the indexes of the new records. A record is
   * new if it has IDs, none of them was already in the inbox, and no earlier release has applied
   * it.
   *
   * <p>A record can have two IDs if its topic is configured as a copy of another topic, such as one
   * that MirrorMaker creates. There is one ID for each of the two topic names.
   */
  private static int[] recordNew(
      InboxBinding binding, List<List<UUID>> ids, List<BooleanSupplier> wasAppliedEarlier) {
    List<UUID> all = new ArrayList<>(ids.size());
    ids.forEach(all::addAll);
    List<InboxOutcome> outcomes = binding.inbox().record(all);
    int[] fresh = new int[ids.size()];
    int count = 0;
    int from = 0;
    for (int index = 0; index < ids.size(); index++) {
      int to = from + ids.get(index).size();
      if (from < to
          && !outcomes.subList(from, to).contains(InboxOutcome.DUPLICATE)
          && !wasAppliedEarlier.get(index).getAsBoolean()) {
        fresh[count++] = index;
      }
      from = to;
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
