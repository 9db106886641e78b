package org.outboxconnect.spring.internal.idempotent;

import static java.util.Objects.requireNonNull;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInvocation;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.InboxSource;
import org.outboxconnect.spring.internal.IdempotentConsumers;
import org.outboxconnect.spring.internal.inbox.KafkaRecords;
import org.outboxconnect.spring.internal.publish.JdbcInbox;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;
import org.springframework.kafka.listener.BatchMessageListener;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.DelegatingMessageListener;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.listener.adapter.AsyncRepliesAware;
import org.springframework.kafka.support.KafkaUtils;
import org.springframework.kafka.support.TopicPartitionOffset;

/** A listener container that calls {@code Idempotent} methods. */
final class IdempotentContainer {
  final AbstractMessageListenerContainer<?, ?> container;
  final Map<Method, InboxBinding> bindings;

  /** Null unless this container reads a retry or dead-letter topic. */
  final @Nullable IdempotentContainer main;

  private final boolean isBatch;

  IdempotentContainer(
      AbstractMessageListenerContainer<?, ?> container,
      Map<Method, InboxBinding> bindings,
      @Nullable IdempotentContainer main) {
    this.container = container;
    this.bindings = bindings;
    this.main = main;
    this.isBatch = listener() instanceof BatchMessageListener;
  }

  private Object listener() {
    return requireNonNull(container.getContainerProperties().getMessageListener());
  }

  /** Wraps the container's listener. */
  @SuppressWarnings("unchecked")
  void install() {
    Object adapter = listener();
    while (adapter instanceof DelegatingMessageListener<?> delegating) {
      adapter = delegating.getDelegate();
    }
    for (InboxBinding binding : bindings.values()) {
      if (isBatch) {
        binding.method().requireLists();
      } else if (adapter instanceof AsyncRepliesAware replies && replies.isAsyncReplies()) {
        throw binding
            .method()
            .refusal(
                "shares its container with an asynchronous method. [Hint: make all its @KafkaHandler methods synchronous]");
      }
    }
    container
        .getContainerProperties()
        .setMessageListener(
            isBatch
                ? new ListenerAdapters.ForBatches(
                    (BatchMessageListener<Object, Object>) listener(), this)
                : new ListenerAdapters.ForRecords(
                    (MessageListener<Object, Object>) listener(), this));
  }

  boolean isBatch() {
    return isBatch;
  }

  /** Null for a method of another listener. */
  @Nullable InboxBinding bindingOf(MethodInvocation call) {
    InboxBinding binding = bindings.get(call.getMethod());
    return binding != null
        ? binding
        : bindings.get(
            AopUtils.getMostSpecificMethod(
                call.getMethod(), requireNonNull(call.getThis()).getClass()));
  }

  /** A forwarded record can carry the original headers of another listener's topic. */
  Origin originOf(ConsumerRecord<?, ?> record) {
    Origin retried = main == null ? null : Origin.ofRetry(record);
    return main != null && retried != null && main.reads(retried.topic())
        ? retried
        : Origin.of(record);
  }

  boolean reads(String topic) {
    Pattern pattern = container.getContainerProperties().getTopicPattern();
    return pattern == null ? topics().contains(topic) : pattern.matcher(topic).matches();
  }

  /** Empty for a pattern. */
  List<String> topics() {
    ContainerProperties properties = container.getContainerProperties();
    return Stream.concat(
            Stream.ofNullable(properties.getTopics()).flatMap(Stream::of),
            Stream.ofNullable(properties.getTopicPartitions())
                .flatMap(Stream::of)
                .map(TopicPartitionOffset::getTopic))
        .toList();
  }

  private ConsumerFactory<?, ?> consumers() {
    return (ConsumerFactory<?, ?>)
        requireNonNull(
            new DirectFieldAccessor(container)
                .getPropertyValue("consumerFactory")); // it has no getter
  }

  private Map<String, Object> settings() {
    Map<String, Object> settings = new HashMap<>(consumers().getConfigurationProperties());
    container
        .getContainerProperties()
        .getKafkaConsumerProperties()
        .forEach((key, value) -> settings.put(key.toString(), value));
    Optional.ofNullable(container.getGroupId())
        .ifPresent(group -> settings.put(ConsumerConfig.GROUP_ID_CONFIG, group));
    return settings;
  }

  /** None without topics or a group. The pruner then asks for an {@link InboxSource} bean. */
  List<IdempotentConsumers.Reader> readers() {
    List<IdempotentConsumers.Reader> readers = new ArrayList<>();
    for (InboxBinding binding : bindings.values()) {
      if (binding.inbox() instanceof JdbcInbox inbox
          && !topics().isEmpty()
          && container.getGroupId() != null) {
        InboxSource source =
            InboxSource.of(binding.consumer(), settings(), topics().toArray(String[]::new));
        readers.add(new IdempotentConsumers.Reader(source, inbox.dataSource(), settings()));
      }
    }
    return readers;
  }

  ConsumerRecord<Object, Object> deserialize(InboxMessage message) {
    return new KafkaRecords(consumers(), settings()).of(message);
  }

  /** Calls the listener as the container would, but without its error handler. */
  void deliver(ConsumerRecord<Object, Object> record) {
    KafkaUtils.setConsumerGroupId(container.getGroupId());
    try {
      if (listener() instanceof ListenerAdapters.ForBatches batches) {
        batches.onMessage(new ArrayList<>(List.of(record)), new ListenerAdapters.Ignored(), null);
      } else {
        ((ListenerAdapters.ForRecords) listener())
            .onMessage(record, new ListenerAdapters.Ignored(), null);
      }
    } finally {
      KafkaUtils.clearConsumerGroupId();
    }
  }
}
