package org.outboxconnect.spring.internal.idempotent;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInvocation;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.errors.InterruptException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.InboxSource;
import org.outboxconnect.client.consumer.internal.KafkaSettings;
import org.outboxconnect.client.internal.ConsumedIds;
import org.outboxconnect.spring.Idempotent;
import org.outboxconnect.spring.internal.DataSources;
import org.outboxconnect.spring.internal.IdempotentConsumers;
import org.outboxconnect.spring.internal.OutboxProperties;
import org.outboxconnect.spring.internal.SpringInternals;
import org.outboxconnect.spring.internal.inbox.KafkaRecords;
import org.outboxconnect.spring.internal.inbox.ListenerProperties;
import org.outboxconnect.spring.internal.publish.JdbcInbox;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.context.ApplicationContext;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.log.LogAccessor;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;
import org.springframework.kafka.listener.BatchMessageListener;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.ContainerProperties.AckMode;
import org.springframework.kafka.listener.DelegatingMessageListener;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.listener.adapter.AsyncRepliesAware;
import org.springframework.kafka.listener.adapter.KafkaBackoffAwareMessageListenerAdapter;
import org.springframework.kafka.retrytopic.DestinationTopic;
import org.springframework.kafka.retrytopic.DestinationTopicResolver;
import org.springframework.kafka.support.KafkaUtils;
import org.springframework.kafka.support.TopicPartitionOffset;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.function.SingletonSupplier;

/** Wraps a Spring Kafka listener container whose listener calls {@code @Idempotent} methods. */
final class IdempotentContainer {
  private static final LogAccessor LOG = new LogAccessor(IdempotentContainer.class);

  final AbstractMessageListenerContainer<?, ?> container;
  final Map<Method, InboxBinding> bindings;

  /**
   * The listener's <i>main container</i>, or null if this is the main container. A listener with
   * retry topics has several containers. The main container reads the listener's original topics,
   * and the other containers read its retry and dead-letter topics.
   */
  final @Nullable IdempotentContainer main;

  final GivenUpRecords givenUp;

  /** Whether this is a main container to which the containers of retry topics belong. */
  volatile boolean hasRetryTopics;

  /** Whether a {@link RestoreGuard} has stopped the container since its last start. */
  volatile boolean isStoppedByGuard;

  /** Whether the container also calls a {@code @KafkaHandler} without {@code @Idempotent}. */
  final boolean hasUnprotectedMethod;

  /** The application's listener, without the proxy of an advice chain. */
  private final Object original;

  private final boolean isBatch;
  private final ApplicationContext context;
  private @Nullable Object installed;

  IdempotentContainer(
      AbstractMessageListenerContainer<?, ?> container,
      Map<Method, InboxBinding> bindings,
      @Nullable IdempotentContainer main,
      ApplicationContext context) {
    this.container = container;
    this.bindings = bindings;
    this.main = main;
    this.original = listener();
    this.isBatch = original instanceof BatchMessageListener;
    this.context = context;
    this.hasUnprotectedMethod =
        bindings.values().stream().anyMatch(each -> hasUnprotectedSibling(each.method()));
    this.givenUp = new GivenUpRecords(this, context);
    if (main != null) {
      main.hasRetryTopics = true;
    }
  }

  private static boolean hasUnprotectedSibling(IdempotentMethod handler) {
    return AnnotatedElementUtils.hasAnnotation(handler.method, KafkaHandler.class)
        && Stream.of(ReflectionUtils.getUniqueDeclaredMethods(handler.beanClass))
            .anyMatch(method ->
                AnnotatedElementUtils.hasAnnotation(method, KafkaHandler.class)
                    && !AnnotatedElementUtils.hasAnnotation(method, Idempotent.class));
  }

  private Object listener() {
    return unproxied(requireNonNull(container.getContainerProperties().getMessageListener()));
  }

  /**
   * Returns the listener inside the proxy that the container has put around it. A container with an
   * advice chain wraps each listener that it is given in such a proxy. {@link #install} gives the
   * container a new listener, which calls the old one. If the old listener kept its proxy, the
   * advice would run twice.
   */
  private Object unproxied(Object listener) {
    ContainerProperties properties = container.getContainerProperties();
    return listener instanceof Advised proxy
            && proxy.getAdvisorCount() == properties.getAdviceChain().length
        ? requireNonNullElse(AopProxyUtils.getSingletonTarget(proxy), listener)
        : listener;
  }

  /**
   * Returns the application's listener, followed by the chain of listeners that it delegates to.
   */
  List<Object> adapters() {
    List<Object> adapters = new ArrayList<>(List.of(original));
    while (adapters.get(adapters.size() - 1) instanceof DelegatingMessageListener<?> delegating) {
      adapters.add(delegating.getDelegate());
    }
    return adapters;
  }

  /**
   * Replaces the container's listener with a wrapper from {@link ListenerAdapters}. The wrapper
   * makes the records of each call available to {@link InboxAdvice}, which writes the inbox rows
   * for those records.
   */
  void install() {
    SpringInternals.CONSUMER_FACTORY.verify();
    SpringInternals.RETRY_LISTENERS.verify();
    Object adapter = adapters().get(adapters().size() - 1);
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
    installed = ListenerAdapters.wrap(original, this);
    container.getContainerProperties().setMessageListener(installed);
    if (!ConsumerProbe.hook(this)) {
      LOG.warn(
          "The listener of group [%s] does not notice a restore of its database, and may create its topics, because its consumer factory has no post-processors. [Hint: use DefaultKafkaConsumerFactory]"
              .formatted(container.getGroupId()));
    } else if (main == null && context.getBean(ListenerProperties.class).autoStartup()) {
      progress().ifPresent(StoredProgress::requireUsable);
    }
  }

  /**
   * Returns where the container stores its progress. It stores none unless it commits its own
   * offsets, and all its methods have one inbox in one SQL database. The container of a dead-letter
   * topic stores none either, because it applies no records.
   */
  Optional<StoredProgress> progress() {
    InboxBinding first = bindings.values().iterator().next();
    if (first.inbox() instanceof JdbcInbox inbox
        && DataSources.router(inbox.dataSource()).isEmpty()
        && bindings.values().stream()
            .allMatch(each ->
                each.consumer().equals(first.consumer()) && each.manager().equals(first.manager()))
        && settings().containsKey(ConsumerConfig.GROUP_ID_CONFIG)
        && !Boolean.parseBoolean("" + settings().get(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG))
        && !UnsafeSettings.hasTransactionManager(container.getContainerProperties())
        && !readsDeadLetters()) {
      String schema = context.getBean(OutboxProperties.class).getInbox().getSchema();
      return Optional.of(new StoredProgress(inbox.dataSource(), schema, first.consumer()));
    }
    return Optional.empty();
  }

  /** Whether the container reads the dead-letter topic that follows a listener's retry topics. */
  boolean readsDeadLetters() {
    String mainId = container.getMainListenerId();
    return mainId != null
        && context.getBeanProvider(DestinationTopicResolver.class).stream()
            .flatMap(resolver ->
                topics().stream().map(topic -> resolver.getDestinationTopicByName(mainId, topic)))
            .anyMatch(DestinationTopic::isDltTopic);
  }

  /**
   * Whether the container still has the wrapper that {@link #install} has set; false if the
   * application has replaced it. The wrapper may be inside an adapter that Spring Kafka adds later
   * for retry topics.
   */
  boolean isInstalled() {
    return listener().equals(installed)
        || (listener() instanceof KafkaBackoffAwareMessageListenerAdapter<?, ?> retrying
            && unproxied(retrying.getDelegate()).equals(installed));
  }

  /** Whether Kafka starts at the beginning of a partition that has no committed offset. */
  boolean startsAtBeginning() {
    return "earliest".equals(settings().get(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG));
  }

  boolean hasManualAcks() {
    AckMode mode = container.getContainerProperties().getAckMode();
    return mode == AckMode.MANUAL || mode == AckMode.MANUAL_IMMEDIATE;
  }

  boolean isBatch() {
    return isBatch;
  }

  /**
   * Returns the {@link InboxBinding} that connects the called method to its inbox; null for a
   * method of another listener.
   */
  @Nullable InboxBinding bindingOf(MethodInvocation call) {
    InboxBinding binding = bindings.get(call.getMethod());
    return binding != null
        ? binding
        : bindings.get(
            AopUtils.getMostSpecificMethod(
                call.getMethod(), requireNonNull(call.getThis()).getClass()));
  }

  /**
   * Returns the position at which the listener first read a record. If Spring Kafka has moved the
   * record to a retry topic, it has stored that position in the record's retry headers.
   *
   * <p>A record keeps its retry headers when it is forwarded to another topic, so the headers may
   * come from the retries of a different listener. This method therefore trusts the headers only if
   * they name a topic of the main container. Otherwise, it returns the record's current position.
   */
  Origin originOf(ConsumerRecord<?, ?> record) {
    Origin retried = main == null ? null : Origin.ofRetry(record);
    return main != null && retried != null && main.reads(retried.topic())
        ? retried
        : Origin.of(record);
  }

  boolean reads(String topic) {
    return reads(container, topic);
  }

  static boolean reads(AbstractMessageListenerContainer<?, ?> container, String topic) {
    Pattern pattern = container.getContainerProperties().getTopicPattern();
    return pattern == null ? topics(container).contains(topic) : pattern.matcher(topic).matches();
  }

  /** Returns the topics that the container names; empty if it subscribes to a pattern. */
  List<String> topics() {
    return topics(container);
  }

  private static List<String> topics(AbstractMessageListenerContainer<?, ?> container) {
    ContainerProperties properties = container.getContainerProperties();
    return Stream.concat(
            Stream.ofNullable(properties.getTopics()).flatMap(Stream::of),
            Stream.ofNullable(properties.getTopicPartitions())
                .flatMap(Stream::of)
                .map(TopicPartitionOffset::getTopic))
        .toList();
  }

  @SuppressWarnings("unchecked")
  ConsumerFactory<Object, Object> consumers() {
    return (ConsumerFactory<Object, Object>)
        requireNonNull(SpringInternals.CONSUMER_FACTORY.on(container));
  }

  Map<String, Object> settings() {
    Map<String, Object> settings = new HashMap<>(consumers().getConfigurationProperties());
    container
        .getContainerProperties()
        .getKafkaConsumerProperties()
        .forEach((key, value) -> settings.put(key.toString(), value));
    Optional.ofNullable(container.getGroupId())
        .ifPresent(group -> settings.put(ConsumerConfig.GROUP_ID_CONFIG, group));
    return settings;
  }

  /**
   * Returns descriptions of this container's consumer group and topics. There is one description
   * for each {@code @Idempotent} method whose inbox is in an SQL database. Before old inbox rows
   * are pruned, the pruner uses the descriptions to check that Kafka cannot redeliver the records
   * of those rows.
   *
   * <p>If the container has no consumer group, the descriptions name a placeholder group. The
   * pruner then treats the container like a group that has no committed offsets.
   */
  List<IdempotentConsumers.Reader> readers() {
    List<IdempotentConsumers.Reader> readers = new ArrayList<>();
    Map<String, Object> settings = settings();
    settings.putIfAbsent(ConsumerConfig.GROUP_ID_CONFIG, "(none)");
    Supplier<String[]> topics = SingletonSupplier.of(this::currentTopics)::obtain;
    for (InboxBinding binding : bindings.values()) {
      if (binding.inbox() instanceof JdbcInbox inbox && topics.get().length > 0) {
        InboxSource source = InboxSource.of(binding.consumer(), settings, topics.get());
        readers.add(new IdempotentConsumers.Reader(source, inbox.dataSource(), settings));
      }
    }
    return readers;
  }

  private String[] currentTopics() {
    Pattern pattern = container.getContainerProperties().getTopicPattern();
    if (pattern == null) {
      return topics().toArray(String[]::new);
    }
    Admin admin = Admin.create(KafkaSettings.admin(settings()));
    try {
      return admin.listTopics().names().get().stream().filter(this::reads).toArray(String[]::new);
    } catch (InterruptedException e) {
      throw new InterruptException(e);
    } catch (ExecutionException e) {
      throw new IllegalStateException(
          "Cannot list the topics of pattern [%s], so nothing is pruned".formatted(pattern), e);
    } finally {
      admin.close(Duration.ZERO);
    }
  }

  ConsumerRecord<Object, Object> deserialize(InboxMessage message) {
    return new KafkaRecords(consumers(), settings()).of(message);
  }

  /** Calls the listener as the container would, but without its error handler. */
  @SuppressWarnings("unchecked")
  void deliver(ConsumerRecord<Object, Object> record) {
    ConsumedIds.set(List.of(record));
    KafkaUtils.setConsumerGroupId(container.getGroupId());
    try {
      if (isBatch) {
        ((BatchMessageListener<Object, Object>) requireNonNull(installed))
            .onMessage(new ArrayList<>(List.of(record)), new ListenerAdapters.Ignored(), null);
      } else {
        ((MessageListener<Object, Object>) requireNonNull(installed))
            .onMessage(record, new ListenerAdapters.Ignored(), null);
      }
    } finally {
      KafkaUtils.clearConsumerGroupId();
    }
  }
}
