package org.outboxconnect.spring.internal.inbox;

import static java.util.Objects.requireNonNull;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.apache.commons.logging.LogFactory;
import org.apache.kafka.common.serialization.Deserializer;
import org.outboxconnect.spring.InboxEventListener;
import org.outboxconnect.spring.internal.JsonCodec;
import org.outboxconnect.spring.internal.KafkaClientSettings;
import org.outboxconnect.spring.internal.OutboxProperties;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;

/**
 * Finds the {@link InboxEventListener} methods and runs one consumer for each consumer name that
 * they declare.
 */
final class AnnotatedListeners implements SmartInitializingSingleton, SmartLifecycle {

  /**
   * The lifecycle phase in which the consumers start and stop. It is the phase that Spring Kafka's
   * containers use.
   */
  private static final int PHASE = DEFAULT_PHASE - 100;

  private final ConfigurableApplicationContext context;
  private final ConsumerRegistry registry;
  private final ListenerProperties properties;
  private final OutboxProperties outbox;
  private final List<ManagedConsumer> consumers = new ArrayList<>();
  private volatile boolean running;

  AnnotatedListeners(
      ConfigurableApplicationContext context,
      ConsumerRegistry registry,
      ListenerProperties properties,
      OutboxProperties outbox) {
    this.context = context;
    this.registry = registry;
    this.properties = properties;
    this.outbox = outbox;
  }

  @Override
  public void afterSingletonsInstantiated() {
    Map<String, List<ListenerMethod>> byConsumer = new LinkedHashMap<>();
    Subtypes subtypes =
        new Subtypes(
            AutoConfigurationPackages.has(context.getBeanFactory())
                ? AutoConfigurationPackages.get(context.getBeanFactory())
                : List.of(),
            context);
    for (String name : context.getBeanNamesForType(Object.class)) {
      Class<?> type = AutoProxyUtils.determineTargetClass(context.getBeanFactory(), name);
      if (type != null && !ScopedProxyUtils.isScopedTarget(name)) {
        collect(name, type, subtypes, byConsumer);
      }
    }
    byConsumer.forEach(this::register);
  }

  private void collect(
      String beanName,
      Class<?> type,
      Subtypes subtypes,
      Map<String, List<ListenerMethod>> byConsumer) {
    Map<Method, InboxEventListener> found = new TreeMap<>(Comparator.comparing(Method::toString));
    try {
      MethodIntrospector.MetadataLookup<InboxEventListener> lookup =
          method -> AnnotatedElementUtils.findMergedAnnotation(method, InboxEventListener.class);
      found.putAll(MethodIntrospector.selectMethods(type, lookup));
    } catch (IllegalStateException | LinkageError unresolvable) {
      // Skip a bean whose class cannot be inspected, as Spring does when it searches for
      // @EventListener methods. A library's bean may refer to optional classes that are not on the
      // class path.
      LogFactory.getLog(getClass()).debug("Cannot inspect bean " + beanName, unresolvable);
    }
    found.forEach((method, annotation) ->
        byConsumer
            .computeIfAbsent(resolve(annotation.consumer()), _ -> new ArrayList<>())
            .add(
                new ListenerMethod(
                    context.getBean(beanName),
                    method,
                    annotation,
                    this::resolve,
                    event -> event.topic(context, outbox),
                    subtypes,
                    () -> reader(resolve(annotation.deserializer())))));
  }

  private ListenerMethod.Reader reader(String deserializer) {
    if (deserializer.isEmpty()) {
      JsonCodec json = context.getBean(JsonCodec.class);
      return (message, event) -> json.read(requireNonNull(message.value()), event);
    }
    Deserializer<?> bean = context.getBean(deserializer, Deserializer.class);
    return (message, event) -> message.value(bean);
  }

  private String resolve(String text) {
    return context.getEnvironment().resolveRequiredPlaceholders(text);
  }

  private void register(String consumer, List<ListenerMethod> methods) {
    Set<String> topics = new TreeSet<>();
    methods.forEach(method -> topics.addAll(method.topics()));
    ListenerMethods handler = new ListenerMethods(methods);
    handler.requireConsistency(registry::isSameTransaction);
    Subscription subscription =
        new Subscription(consumer, topics, KafkaClientSettings.of(context), handler);
    consumers.add(registry.register(subscription, properties.concurrency()));
  }

  @Override
  public void start() {
    running = true;
    try {
      consumers.forEach(ManagedConsumer::start);
    } catch (RuntimeException e) {
      stop();
      throw e;
    }
  }

  @Override
  public void stop() {
    running = false;
    consumers.stream().map(ManagedConsumer::stop).toList().forEach(CompletableFuture::join);
  }

  @Override
  public boolean isRunning() {
    return running;
  }

  @Override
  public boolean isAutoStartup() {
    return properties.autoStartup();
  }

  @Override
  public int getPhase() {
    return PHASE;
  }
}
