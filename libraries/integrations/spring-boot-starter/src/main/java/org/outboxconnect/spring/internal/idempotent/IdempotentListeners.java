package org.outboxconnect.spring.internal.idempotent;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.InboxSource;
import org.outboxconnect.client.internal.ReusedIds;
import org.outboxconnect.spring.Idempotent;
import org.outboxconnect.spring.internal.IdempotentConsumers;
import org.outboxconnect.spring.internal.SpringInternals;
import org.outboxconnect.spring.internal.inbox.ListenerProperties;
import org.springframework.aop.framework.autoproxy.AbstractBeanFactoryAwareAdvisingPostProcessor;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.annotation.AnnotationMatchingPointcut;
import org.springframework.beans.factory.config.EmbeddedValueResolver;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.annotation.KafkaListenerAnnotationBeanPostProcessor;
import org.springframework.kafka.annotation.KafkaListenerAnnotationBeanPostProcessor.AnnotationEnhancer;
import org.springframework.kafka.config.ContainerPostProcessor;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;
import org.springframework.kafka.listener.MessageListenerContainer;

/**
 * Finds the {@link Idempotent} methods, and connects them to the inbox in two steps.
 *
 * <p>First, this class adds {@link InboxAdvice} to the beans that have such methods. That advice
 * writes the inbox rows. It has to run inside the transaction, so it must come after Spring's
 * transaction advice. An advisor bean cannot guarantee that order, which is why this class is a
 * bean post-processor.
 *
 * <p>Second, this class adds a Spring Kafka {@code ContainerPostProcessor} to each method's
 * {@code @KafkaListener}. The container post-processor wraps the message listener of each
 * container. The wrapper passes the records of each call to {@code InboxAdvice}.
 */
@SuppressWarnings("serial") // The superclass is Serializable, but is never serialized.
final class IdempotentListeners extends AbstractBeanFactoryAwareAdvisingPostProcessor
    implements AnnotationEnhancer, IdempotentConsumers, SmartLifecycle {
  private static final String POST_PROCESSOR = "containerPostProcessor";

  private final ConfigurableApplicationContext context;
  private final Map<Method, IdempotentMethod> lastFound = new HashMap<>();
  private final List<Listener> listeners = new CopyOnWriteArrayList<>();
  private final List<IdempotentContainer> containers = new CopyOnWriteArrayList<>();
  private final Map<List<Object>, String> beanNames = new ConcurrentHashMap<>();
  private final AtomicInteger number = new AtomicInteger();
  private final Set<Method> claimed = ConcurrentHashMap.newKeySet();
  final ListenerChecks checks;
  private volatile boolean isEnhancing;
  private volatile boolean hasStarted;

  IdempotentListeners(ConfigurableApplicationContext context) {
    this.context = context;
    this.checks = new ListenerChecks(context);
    advisor =
        new DefaultPointcutAdvisor(
            new AnnotationMatchingPointcut(null, Idempotent.class, true), new InboxAdvice());
    setProxyTargetClass(true);
    // Run before Spring Kafka's bean post-processor, so that Spring Kafka gets the proxy that
    // already has InboxAdvice.
    setOrder(Ordered.LOWEST_PRECEDENCE - 1);
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    if (!isEligible(AopUtils.getTargetClass(bean))) {
      return bean;
    }
    Map<Method, Idempotent> annotated =
        MethodIntrospector.selectMethods(
            AopUtils.getTargetClass(bean),
            (MethodIntrospector.MetadataLookup<Idempotent>)
                method -> AnnotatedElementUtils.findMergedAnnotation(method, Idempotent.class));
    synchronized (lastFound) {
      annotated.forEach((method, annotation) ->
          lastFound.put(method, new IdempotentMethod(bean, method, annotation)));
    }
    return super.postProcessAfterInitialization(bean, name);
  }

  /**
   * Adds the container post-processor to a listener that has {@link Idempotent} methods. Spring
   * Kafka calls this method for each {@code @KafkaListener} of the bean that was just processed.
   */
  @Override
  public Map<String, Object> apply(Map<String, Object> attributes, AnnotatedElement element) {
    isEnhancing = true;
    List<IdempotentMethod> methods;
    synchronized (lastFound) {
      methods =
          lastFound.values().stream()
              .filter(each ->
                  each.method.equals(element)
                      || (each.beanClass.equals(element)
                          && AnnotatedElementUtils.hasAnnotation(each.method, KafkaHandler.class)))
              .toList();
    }
    if (methods.isEmpty()) {
      return attributes;
    }
    requireDistinctIds(methods);
    methods.forEach(each -> claimed.add(each.method));
    // Register only one container post-processor for each listener. Spring Kafka can call apply()
    // several times for the same listener. It calls apply() once for the listener method, and once
    // for each method that the listener method overrides.
    String name =
        beanNames.computeIfAbsent(
            List.of(methods, Arrays.deepToString(attributes.values().toArray())),
            _ ->
                register(
                    new Listener(methods, Objects.toString(attributes.get(POST_PROCESSOR), ""))));
    Map<String, Object> enhanced = new HashMap<>(attributes);
    enhanced.put(POST_PROCESSOR, name);
    return enhanced;
  }

  private String register(Listener listener) {
    String name = "outboxIdempotentListener" + number.incrementAndGet();
    context.getBeanFactory().registerSingleton(name, listener);
    listeners.add(listener);
    return name;
  }

  private static void requireDistinctIds(List<IdempotentMethod> methods) {
    Set<Idempotent> seen = new HashSet<>();
    for (IdempotentMethod method : methods) {
      if (!method.annotation.id().isEmpty() && !seen.add(method.annotation)) {
        throw method.refusal(
            "has the id of another handler, so each would skip the other's records. [Hint: give each a prefix, as in \"'paid:' + #event.orderId\"]");
      }
    }
  }

  /**
   * Checks the listeners. Spring calls this method when the listener containers exist, but before
   * any of them has started. An application event would be the wrong trigger for the check, because
   * this object would also receive the events of child contexts.
   */
  @Override
  public void start() {
    requireEnhanced();
    requireInstalled();
    hasStarted = true;
    checks.check(containers, containers);
    containers.forEach(each -> each.givenUp.watchErrorHandler());
    retryDeclaredSources();
  }

  /**
   * Lets failed records wait in the plain listeners that write inbox rows themselves, as a reactive
   * service does. An {@link InboxSource} bean names the group and the topics of such a listener.
   */
  private void retryDeclaredSources() {
    for (InboxSource source : context.getBeansOfType(InboxSource.class).values()) {
      for (var registry : context.getBeansOfType(KafkaListenerEndpointRegistry.class).values()) {
        for (MessageListenerContainer each : registry.getAllListenerContainers()) {
          if (each instanceof AbstractMessageListenerContainer<?, ?> container
              && source.group().equals(container.getGroupId())
              && source.topics().stream()
                  .anyMatch(topic -> IdempotentContainer.reads(container, topic))) {
            retryUnlessHandled(container);
          }
        }
      }
    }
  }

  private void retryUnlessHandled(AbstractMessageListenerContainer<?, ?> container) {
    RetryingErrorHandler.setUnlessHandled(
        container, context.getBean(ListenerProperties.class).logExceptionMessages());
  }

  @Override
  public void stop() {}

  @Override
  public boolean isRunning() {
    return false;
  }

  @Override
  public int getPhase() {
    return Integer.MIN_VALUE;
  }

  /**
   * Checks that Spring Kafka has passed every {@link Idempotent} listener to {@link #apply}. A
   * listener method that was not passed would run without its inbox.
   */
  private void requireEnhanced() {
    List<IdempotentMethod> missed;
    synchronized (lastFound) {
      missed =
          lastFound.values().stream()
              .filter(each -> !claimed.contains(each.method) && each.hasContainer())
              .toList();
    }
    if (missed.isEmpty()
        || context.getBeanNamesForType(KafkaListenerAnnotationBeanPostProcessor.class, false, false)
                .length
            == 0) {
      return;
    } else if (!isEnhancing) {
      throw SpringInternals.broken("KafkaListenerAnnotationBeanPostProcessor.AnnotationEnhancer");
    }
    checks.report(
        missed.stream()
            .map(each ->
                each
                    + " has no inbox, because Spring Kafka has not passed its @KafkaListener to the starter. [Hint: put both annotations on the bean's own class or method]")
            .toList());
  }

  private void requireInstalled() {
    for (Listener listener : listeners) {
      if (listener.main == null) {
        throw listener
            .methods
            .get(0)
            .refusal(
                "has a container factory that does not support it. [Hint: use ConcurrentKafkaListenerContainerFactory]");
      }
    }
  }

  /**
   * The container post-processor of one {@code @KafkaListener}, which connects that listener's
   * containers to the inbox. Spring Kafka first passes it the main container, which reads the
   * listener's own topics. The containers of the retry topics follow, and share the main
   * container's inbox.
   */
  private final class Listener
      implements ContainerPostProcessor<
          Object, Object, AbstractMessageListenerContainer<Object, Object>> {
    private final List<IdempotentMethod> methods;
    private final String ownPostProcessor;
    private @Nullable IdempotentContainer main;

    Listener(List<IdempotentMethod> methods, String ownPostProcessor) {
      this.methods = methods;
      this.ownPostProcessor = ownPostProcessor;
    }

    @Override
    @SuppressWarnings("unchecked")
    public void postProcess(AbstractMessageListenerContainer<Object, Object> container) {
      if (!ownPostProcessor.isEmpty()) {
        context
            .getBean(ownPostProcessorName(), ContainerPostProcessor.class)
            .postProcess(container);
      }
      IdempotentContainer hooked =
          new IdempotentContainer(
              container,
              main == null ? bind(container.getGroupId()) : main.bindings,
              main,
              context);
      hooked.install();
      retryUnlessHandled(container);
      main = main == null ? hooked : main;
      if (hasStarted) {
        // Check this container separately. It belongs to a lazy or prototype bean, and was created
        // after start() had checked the other containers.
        checks.check(List.of(hooked), containers);
        hooked.givenUp.watchErrorHandler();
      }
      containers.add(hooked);
      if (!context.getBean(ListenerProperties.class).autoStartup()) {
        container.setAutoStartup(false);
      }
    }

    private String ownPostProcessorName() {
      return String.valueOf(
          new EmbeddedValueResolver(context.getBeanFactory()).resolveStringValue(ownPostProcessor));
    }

    private Map<Method, InboxBinding> bind(@Nullable String group) {
      ReusedIds reused =
          new ReusedIds(
              "set an id on @Idempotent that differs for each record; Kafka Streams copies eventId to the records that it derives, and so can a listener that requeues a record");
      Map<Method, InboxBinding> bindings = new HashMap<>();
      methods.forEach(
          method -> bindings.put(method.method, InboxBinding.of(method, group, reused, context)));
      return bindings;
    }
  }

  /**
   * Omits the container of a dead-letter topic, which applies no records. Such a topic may keep its
   * records forever, and would then prevent all pruning.
   */
  @Override
  public List<Reader> readers() {
    return containers.stream()
        .filter(each -> !each.readsDeadLetters())
        .flatMap(each -> each.readers().stream())
        .distinct()
        .toList();
  }

  @Override
  public List<String> stopped() {
    return containers.stream()
        .filter(each -> each.isStoppedByGuard)
        .flatMap(each -> each.bindings.values().stream().map(InboxBinding::consumer))
        .toList();
  }

  @Override
  public boolean deliver(ConsumerRecord<Object, Object> record) {
    return deliver(record.topic(), container -> record);
  }

  @Override
  public boolean deliver(InboxMessage message) {
    return deliver(message.topic(), container -> container.deserialize(message));
  }

  private boolean deliver(
      String topic, Function<IdempotentContainer, ConsumerRecord<Object, Object>> records) {
    List<IdempotentContainer> readers =
        containers.stream().filter(each -> each.main == null && each.reads(topic)).toList();
    readers.forEach(reader -> reader.deliver(records.apply(reader)));
    return !readers.isEmpty();
  }
}
