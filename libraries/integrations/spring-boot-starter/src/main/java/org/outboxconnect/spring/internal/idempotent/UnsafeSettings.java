package org.outboxconnect.spring.internal.idempotent;

import java.beans.PropertyDescriptor;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.Consumer;
import org.outboxconnect.spring.internal.ReactiveWork;
import org.outboxconnect.spring.internal.Singletons;
import org.outboxconnect.spring.internal.SpringInternals;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.kafka.core.KafkaOperations;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.kafka.listener.ConsumerSeekAware;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.adapter.BatchMessagingMessageListenerAdapter;
import org.springframework.kafka.listener.adapter.FilteringBatchMessageListenerAdapter;
import org.springframework.kafka.listener.adapter.FilteringMessageListenerAdapter;
import org.springframework.kafka.listener.adapter.KafkaBackoffAwareMessageListenerAdapter;
import org.springframework.kafka.listener.adapter.RecordMessagingMessageListenerAdapter;
import org.springframework.transaction.interceptor.TransactionInterceptor;

/**
 * Finds the settings with which an inbox row could be committed although the listener's work is
 * incomplete. A redelivery of the record would then be skipped as a duplicate, so the work would
 * never be completed.
 *
 * <p>This class lists the container properties and listener adapters that the integration tests
 * {@code ListenerModesIT} and {@code IdempotentIT} cover. Any other adapter counts as unsafe. Any
 * other property is only untested, unless it is known to be unsafe.
 */
final class UnsafeSettings {
  private static final Set<String> PROVEN_PROPERTIES =
      Set.of(
          """
          ackCount ackMode ackTime adviceChain assignmentCommitOption authExceptionRetryInterval
          awaitAsyncResultsOnStop checkDeserExWhenKeyNull checkDeserExWhenValueNull clientId
          commitCallback commitLogLevel commitRetries consumerRebalanceListener consumerStartTimeout
          deliveryAttemptHeader fixTxOffsets groupId idleBeforeDataMultiplier idleBetweenPolls
          idleEventInterval idlePartitionEventInterval kafkaConsumerProperties listenerTaskExecutor
          logContainerConfig messageListener micrometerEnabled micrometerTags micrometerTagsProvider
          missingTopicsFatal monitorInterval noPollThreshold observationConvention observationEnabled
          observationRegistry offsetAndMetadataProvider pauseImmediate pollTimeout
          pollTimeoutWhilePaused recordObservationsInBatch restartAfterAuthExceptions scheduler
          shutdownTimeout stopContainerWhenFenced stopImmediate subBatchPerPartition
          syncCommitTimeout syncCommits\
          """
              .split("\\s+", -1));

  private static final Set<Class<?>> PROVEN_ADAPTERS =
      Set.of(
          RecordMessagingMessageListenerAdapter.class,
          BatchMessagingMessageListenerAdapter.class,
          FilteringMessageListenerAdapter.class,
          FilteringBatchMessageListenerAdapter.class,
          KafkaBackoffAwareMessageListenerAdapter.class);

  private static final String KAFKA_TRANSACTIONS =
      "can send in a Kafka transaction. If that aborts after the inbox has committed, the redelivery is skipped and the sends are lost. [Hint: remove transaction-id-prefix, and send through the outbox with outbox.kafka.topics]";
  private static final String OUTER_TRANSACTION =
      "runs in a transaction of its container, which can roll back after an offset or the inbox has committed. [Hint: keep only the method's @Transactional, and send through the outbox with outbox.kafka.topics]";
  private static final Map<String, String> REASONS =
      Map.of(
          "kafkaAwareTransactionManager",
          KAFKA_TRANSACTIONS,
          "transactionManager",
          OUTER_TRANSACTION,
          "asyncAcks",
          "has asyncAcks, so its work can outlive the transaction. [Hint: turn that off, acknowledge in the method, and raise the concurrency instead]");

  private UnsafeSettings() {}

  /**
   * Returns a message for each unsafe setting of a listener method. The messages have no subject,
   * because the caller puts the method's name in front of them.
   */
  static List<String> of(
      IdempotentContainer hooked, InboxBinding binding, ListableBeanFactory beans) {
    ContainerProperties properties = hooked.container.getContainerProperties();
    List<String> problems = new ArrayList<>();
    unproven(properties).filter(REASONS::containsKey).map(REASONS::get).forEach(problems::add);
    ReactiveWork.problem(beans).ifPresent(problems::add);
    problems.addAll(ofAdapters(hooked));
    if (hooked.hasManualAcks()) {
      binding.manualAcks().obstacle().ifPresent(problems::add);
    }
    if (Singletons.anyMatch(beans, KafkaOperations.class, each -> each.isTransactional())
        || Singletons.anyMatch(beans, ProducerFactory.class, each -> each.transactionCapable())) {
      // The application has a transactional KafkaTemplate or producer factory. A template's Kafka
      // transaction commits after the database transaction, so it can still abort when the inbox
      // row is already committed. The listener's sends are then lost.
      problems.add(KAFKA_TRANSACTIONS);
    }
    if (Stream.of(properties.getAdviceChain()).anyMatch(TransactionInterceptor.class::isInstance)) {
      problems.add(OUTER_TRANSACTION);
    }
    if (movesOffsets(binding.method(), properties)) {
      problems.add(
          "can seek or commit by itself, but a record that it reads again is skipped. [Hint: remove the Consumer parameter, ConsumerSeekAware or the initial offset; retry with an exception or nack, and pause through the container. If it never seeks or commits, use @Idempotent(strict = false)]");
    }
    return problems;
  }

  /**
   * Returns a message without a subject for each setting that is not known to be safe or unsafe.
   */
  static List<String> untested(IdempotentContainer hooked) {
    return unproven(hooked.container.getContainerProperties())
        .filter(name -> !REASONS.containsKey(name))
        .map(
            "has the container property %s, which is not tested with an inbox. [Hint: leave it at its default]"
                ::formatted)
        .toList();
  }

  static boolean hasTransactionManager(ContainerProperties properties) {
    return unproven(properties)
        .anyMatch(Set.of("kafkaAwareTransactionManager", "transactionManager")::contains);
  }

  /** Returns the names of the properties that differ from their defaults and are not proven. */
  private static Stream<String> unproven(ContainerProperties properties) {
    BeanWrapper actual = new BeanWrapperImpl(properties);
    BeanWrapper defaults = new BeanWrapperImpl(new ContainerProperties("any"));
    return Stream.of(actual.getPropertyDescriptors())
        .map(PropertyDescriptor::getName)
        .filter(name ->
            defaults.isReadableProperty(name)
                && defaults.isWritableProperty(name)
                && !PROVEN_PROPERTIES.contains(name))
        .filter(name ->
            !Objects.deepEquals(actual.getPropertyValue(name), defaults.getPropertyValue(name)));
  }

  private static List<String> ofAdapters(IdempotentContainer hooked) {
    List<Object> adapters = new ArrayList<>(hooked.adapters());
    if (adapters.get(adapters.size() - 1)
        instanceof BatchMessagingMessageListenerAdapter<?, ?> batches) {
      Stream.ofNullable(SpringInternals.BATCH_TO_RECORD.on(batches)).forEach(adapters::add);
    }
    adapters.removeIf(adapter -> PROVEN_ADAPTERS.contains(adapter.getClass()));
    if (!hooked.isInstalled()) {
      adapters.add(hooked.container.getContainerProperties().getMessageListener());
    }
    return adapters.stream()
        .map(adapter ->
            "is called through %s, which can change its records or its thread. [Hint: use an interceptor, a RecordFilterStrategy or a message converter instead]"
                .formatted(adapter.getClass().getName()))
        .toList();
  }

  private static boolean movesOffsets(IdempotentMethod method, ContainerProperties properties) {
    return ConsumerSeekAware.class.isAssignableFrom(method.beanClass)
        || Stream.of(method.method.getParameterTypes()).anyMatch(Consumer.class::isAssignableFrom)
        || Stream.ofNullable(properties.getTopicPartitions())
            .flatMap(Stream::of)
            .anyMatch(each -> each.getOffset() != null || each.getPosition() != null);
  }
}
