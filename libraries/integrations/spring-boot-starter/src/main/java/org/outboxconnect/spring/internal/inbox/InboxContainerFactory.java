package org.outboxconnect.spring.internal.inbox;

import java.lang.reflect.Method;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.commons.logging.LogFactory;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.outboxconnect.client.consumer.InboxConsumer;
import org.outboxconnect.spring.internal.ReactiveWork;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.env.Environment;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.config.KafkaListenerContainerFactory;
import org.springframework.kafka.config.KafkaListenerEndpoint;
import org.springframework.kafka.config.MethodKafkaListenerEndpoint;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ConsumerSeekAware;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.DelegatingMessageListener;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.listener.adapter.AsyncRepliesAware;
import org.springframework.kafka.listener.adapter.MessagingMessageListenerAdapter;
import org.springframework.kafka.support.TopicPartitionOffset;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Runs {@code @KafkaListener} methods on an {@link InboxConsumer}. For each listener, this class
 * first lets the application's default container factory build an ordinary Spring Kafka container.
 * That container is never started. It only supplies the message listener and the settings, so that
 * the default factory's converter, filter and settings still apply.
 */
final class InboxContainerFactory
    implements KafkaListenerContainerFactory<MessageListenerContainer> {

  private static final String DEFAULT_FACTORY = "kafkaListenerContainerFactory";

  private final BeanFactory beans;
  private final ConsumerRegistry registry;
  private final boolean autoStartup;

  InboxContainerFactory(BeanFactory beans, ConsumerRegistry registry, boolean autoStartup) {
    this.beans = beans;
    this.registry = registry;
    this.autoStartup = autoStartup;
  }

  @Override
  public MessageListenerContainer createListenerContainer(KafkaListenerEndpoint endpoint) {
    ConcurrentKafkaListenerContainerFactory<?, ?> factory =
        beans.getBean(DEFAULT_FACTORY, ConcurrentKafkaListenerContainerFactory.class);
    ConcurrentMessageListenerContainer<?, ?> model = factory.createListenerContainer(endpoint);
    LogFactory.getLog(getClass())
        .warn(
            "The listener of group [%s] uses inboxContainerFactory, which is deprecated and keeps working. [Hint: docs/reference/spring-boot-properties.md says how to switch to @Idempotent]"
                .formatted(model.getGroupId()));
    ContainerProperties properties = model.getContainerProperties();
    String[] topics = properties.getTopics();
    if (topics == null || topics.length == 0) {
      throw invalid(
          endpoint,
          "names no topics. [Hint: use topics instead of topicPattern or topicPartitions]");
    }
    if (!(properties.getMessageListener() instanceof MessageListener<?, ?> listener)) {
      throw invalid(
          endpoint,
          "is a batch listener. [Hint: take one record, and set outbox.listener.transaction-per=batch]");
    }
    if (endpoint instanceof MethodKafkaListenerEndpoint<?, ?> method) {
      prepare(method, listener);
    }

    ConsumerFactory<?, ?> consumers = factory.getConsumerFactory();
    Map<String, Object> kafka = new HashMap<>(consumers.getConfigurationProperties());
    properties
        .getKafkaConsumerProperties()
        .forEach((key, value) -> kafka.put(key.toString(), value));
    Object group =
        properties.getGroupId() != null
            ? properties.getGroupId()
            : kafka.get(ConsumerConfig.GROUP_ID_CONFIG);
    if (group == null) {
      throw invalid(endpoint, "has no group, which is its name in the inbox. [Hint: set groupId]");
    }
    Dispatch handler =
        new KafkaListenerHandler(
            group.toString(), listener, consumers, kafka, transaction(endpoint));
    Subscription subscription =
        new Subscription(group.toString(), new TreeSet<>(List.of(topics)), kafka, handler);
    return new InboxContainer(
        registry.register(subscription, model.getConcurrency()),
        properties,
        endpoint.getId(),
        autoStartup && model.isAutoStartup());
  }

  /**
   * Returns the transaction attributes that an endpoint's listener requests with
   * {@code @Transactional}. All {@code @KafkaHandler} methods of a class must request the same
   * attributes, because the transaction begins before Spring Kafka chooses the method for a record.
   */
  private ListenerTransaction transaction(KafkaListenerEndpoint endpoint) {
    if (!(endpoint instanceof MethodKafkaListenerEndpoint<?, ?> annotated)) {
      return ListenerTransaction.UNDECLARED;
    }
    Class<?> type = AopUtils.getTargetClass(annotated.getBean());
    Method method = annotated.getMethod();
    Stream<Method> methods =
        method != null
            ? Stream.of(method)
            : Stream.of(ReflectionUtils.getUniqueDeclaredMethods(type))
                .filter(each -> AnnotatedElementUtils.hasAnnotation(each, KafkaHandler.class));
    UnaryOperator<String> placeholders =
        beans.getBean(Environment.class)::resolveRequiredPlaceholders;
    List<ListenerTransaction> all =
        methods
            .map(
                each ->
                    ListenerTransaction.of(
                        each, type, placeholders, problem -> invalid(endpoint, problem)))
            .sorted(Comparator.comparing(ListenerTransaction::isDeclared))
            .toList();
    ListenerTransaction first = all.isEmpty() ? ListenerTransaction.UNDECLARED : all.get(0);
    if (!all.stream()
        .allMatch(
            each ->
                registry.isSameTransaction(first, each)
                    && first.commitRules().equals(each.commitRules()))) {
      throw invalid(
          endpoint,
          "has methods with different transaction attributes. [Hint: give its methods the same @Transactional]");
    }
    return first;
  }

  private static void prepare(
      MethodKafkaListenerEndpoint<?, ?> endpoint, MessageListener<?, ?> listener) {
    Object bean = endpoint.getBean();
    if (bean instanceof ConsumerSeekAware) {
      throw invalid(
          endpoint,
          "is ConsumerSeekAware, but the inbox consumer controls the offsets. [Hint: remove the interface]");
    }
    Object adapter = listener;
    while (adapter instanceof DelegatingMessageListener<?> delegating) {
      adapter = delegating.getDelegate();
    }
    if (adapter instanceof AsyncRepliesAware replies && replies.isAsyncReplies()) {
      throw invalid(
          endpoint,
          "is asynchronous, but must finish its work before it returns. " + ReactiveWork.HINT);
    }
    if (adapter instanceof MessagingMessageListenerAdapter<?, ?> replying) {
      DeferredReplies.install(replying);
    }
    Method method = endpoint.getMethod();
    // The method is null if the listener is a class with @KafkaHandler methods. There is then no
    // single method whose parameters could be checked.
    if (method == null) {
      return;
    }
    if (List.of(method.getParameterTypes()).contains(Consumer.class)) {
      throw invalid(
          endpoint,
          "takes the Kafka consumer, which another thread owns. [Hint: remove the parameter]");
    }
  }

  private static IllegalStateException invalid(KafkaListenerEndpoint endpoint, String problem) {
    String name =
        endpoint instanceof MethodKafkaListenerEndpoint<?, ?> method && method.getMethod() != null
            ? ClassUtils.getQualifiedMethodName(method.getMethod())
            : endpoint.getId();
    return new IllegalStateException(
        "@KafkaListener [%s] cannot use the inbox: it %s".formatted(name, problem));
  }

  @Override
  public MessageListenerContainer createContainer(TopicPartitionOffset... partitions) {
    throw annotationsOnly();
  }

  @Override
  public MessageListenerContainer createContainer(String... topics) {
    throw annotationsOnly();
  }

  @Override
  public MessageListenerContainer createContainer(Pattern topicPattern) {
    throw annotationsOnly();
  }

  private static UnsupportedOperationException annotationsOnly() {
    return new UnsupportedOperationException(
        "inboxContainerFactory serves only @KafkaListener. [Hint: build an InboxConsumer with the TransactionRunner bean]");
  }
}
