package org.outboxconnect.spring.internal.producer;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.internal.ProducerPlugins;
import org.outboxconnect.contract.internal.InvalidInputException;
import org.outboxconnect.spring.internal.SpringInternals;
import org.outboxconnect.spring.internal.relay.ShutdownOrder;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaOperations;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.kafka.core.ProducerPostProcessor;
import org.springframework.kafka.core.RoutingKafkaTemplate;
import org.springframework.util.ReflectionUtils;

/**
 * Finds the application's producer factories, and <i>hooks</i> each of them. To hook a factory is
 * to add a {@link Routing} to it. The factory's producers then write a record to the outbox instead
 * of Kafka if its topic is listed in {@code outbox.kafka.topics}.
 *
 * <p>The relay later publishes those records on behalf of the producers, so it connects to Kafka
 * with the settings of one of them. This class collects the settings of all producers, and {@link
 * ReplacedProducer} chooses which of them the relay uses.
 */
public final class ProducerHooks implements BeanPostProcessor {
  private final ConfigurableApplicationContext context;
  private final OutboxTopics topics;
  private final ReplacedProducer replaced;
  private final Map<ProducerFactory<?, ?>, String> names = new WeakHashMap<>();

  /**
   * The factories that the application appears to use. A factory counts as used if one of the
   * application's beans has a field with a {@code KafkaTemplate} that sends through that factory.
   */
  private final Set<ProducerFactory<?, ?>> used = Collections.newSetFromMap(new WeakHashMap<>());

  ProducerHooks(ConfigurableApplicationContext context) {
    this.context = context;
    this.topics = new OutboxTopics(context);
    this.replaced = new ReplacedProducer(context);
  }

  /**
   * Hooks a bean's producer factories before the bean's {@code @PostConstruct} method runs, because
   * that method may already send records. The bean's fields are searched too, because a bean can
   * create a {@code KafkaTemplate} of its own.
   */
  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    hookAll(bean, name);
    return bean;
  }

  /** Searches the bean again, and hooks the factories that its initialization has created. */
  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    return postProcessBeforeInitialization(bean, name);
  }

  private void hookAll(Object bean, String name) {
    hookEach(bean, name, name);
    hookConsumers(bean);
    if (!topics.isEmpty()) {
      ReflectionUtils.doWithFields(
          bean.getClass(),
          field -> {
            ReflectionUtils.makeAccessible(field);
            List<ProducerFactory<?, ?>> held =
                hookEach(field.get(bean), name, name + "." + field.getName());
            if (!field.getDeclaringClass().getName().startsWith("org.springframework.")) {
              synchronized (this) {
                used.addAll(held);
              }
            }
          },
          field -> KafkaOperations.class.isAssignableFrom(field.getType()));
    }
  }

  /** Adds {@link ConsumerHooks} to a bean, unless no send needs to know what is being consumed. */
  void hookConsumers(Object bean) {
    if (!topics.isEmpty() && !topics.choosesEventIds()) {
      ConsumerHooks.hook(bean);
    }
  }

  private List<ProducerFactory<?, ?>> hookEach(@Nullable Object object, String bean, String name) {
    List<ProducerFactory<?, ?>> found = factoriesOf(object);
    for (int i = 0; i < found.size(); i++) {
      hook(found.get(i), i == 0 ? name : name + "#" + i);
      if (!topics.isEmpty()) {
        context.getBeanFactory().registerDependentBean(ShutdownOrder.SENDERS, bean);
      }
    }
    return found;
  }

  private static List<ProducerFactory<?, ?>> factoriesOf(@Nullable Object object) {
    Collection<?> found = Collections.singleton(object);
    // A RoutingKafkaTemplate has a map from topic patterns to factories. Read the factories from
    // that map, because the template's getProducerFactory() throws.
    if (object instanceof RoutingKafkaTemplate
        && SpringInternals.TEMPLATE_ROUTES.on(object) instanceof Map<?, ?> routes) {
      found = routes.values();
    } else if (object instanceof KafkaTemplate<?, ?> template) {
      // The factory is null if the template is a mock. The loop below skips a null element.
      found = Collections.singleton(template.getProducerFactory());
    }
    List<ProducerFactory<?, ?>> factories = new ArrayList<>();
    for (Object each : found) {
      if (each instanceof ProducerFactory<?, ?> factory) {
        factories.add(factory);
      }
    }
    return factories;
  }

  /**
   * Adds a {@link Routing} to a factory as its first post-processor. The application's
   * post-processors then wrap the routing, and so also see the sends that go to the outbox.
   *
   * <p>This method skips a factory that is only a scoped proxy. Spring creates each real factory
   * behind the proxy as a bean, and that bean is hooked when it is created.
   */
  synchronized <K, V> void hook(ProducerFactory<K, V> factory, String name) {
    if (factory instanceof ScopedObject
        || names.containsKey(AopProxyUtils.getSingletonTarget(factory))
        || names.putIfAbsent(factory, name) != null
        || topics.isEmpty()) {
      return;
    } else if (!(factory instanceof DefaultKafkaProducerFactory)) {
      throw new InvalidInputException(
          "outbox.kafka.topics cannot intercept the sends of " + factory.getClass().getName(),
          "use DefaultKafkaProducerFactory; in a test with a mock, set outbox.kafka.enabled=false");
    }
    List<ProducerPostProcessor<K, V>> existing = List.copyOf(factory.getPostProcessors());
    existing.forEach(factory::removePostProcessor);
    factory.addPostProcessor(new Routing<>(factory, this));
    existing.stream()
        .filter(processor -> !(processor instanceof Routing))
        .forEach(factory::addPostProcessor);
    ProducerSettingsProbe.addTo(factory);
    // Close any producer that the factory has already created. Such a producer lacks the Routing,
    // so its sends would bypass the outbox.
    factory.reset();
  }

  /**
   * Hooks all factory and template beans, including those that are lazy, or were created before
   * this post-processor.
   */
  void hookBeans() {
    Stream.of(ProducerFactory.class, KafkaOperations.class)
        .forEach(type -> context.getBeansOfType(type).forEach((name, bean) -> hookAll(bean, name)));
  }

  /**
   * Returns the Kafka connection settings of all known factories, sorted by the factories' names.
   */
  synchronized List<Connection> connections() {
    return names.keySet().stream()
        .map(this::connectionOf)
        .sorted(Comparator.comparing(Connection::name))
        .toList();
  }

  private synchronized Connection connectionOf(ProducerFactory<?, ?> factory) {
    Map<String, Object> settings = settingsOf(factory);
    if (factory.transactionCapable()) {
      settings.put("transactional.id", "");
    }
    return new Connection(String.valueOf(names.get(factory)), settings);
  }

  /**
   * Returns a factory's producer settings, including the settings that a subclass of the factory
   * adds when it creates a producer, such as credentials.
   */
  private static Map<String, Object> settingsOf(ProducerFactory<?, ?> factory) {
    Map<String, Object> settings = new HashMap<>(factory.getConfigurationProperties());
    if (SpringInternals.PRODUCER_SETTINGS.isOverriddenBy(factory)) {
      try {
        if (SpringInternals.PRODUCER_SETTINGS.on(factory) instanceof Map<?, ?> more) {
          more.forEach((key, value) -> settings.put(key.toString(), value));
        }
      } catch (RuntimeException notYet) {
        // The subclass cannot supply its settings yet, so omit them. The relay learns them from the
        // first send.
      }
    }
    return settings;
  }

  /**
   * Whether a factory appears to be unused. That is the case if it has no brokers. It is also the
   * case if it has only Spring Boot's default broker address, and no bean of the application has a
   * template for it. Such a factory can exist because Boot creates one even if the application
   * configures its brokers elsewhere.
   */
  synchronized boolean isIdle(Connection producer) {
    return replaced.isPlaceholder(producer)
        && (producer.servers().isEmpty()
            || used.stream().noneMatch(factory -> producer.name().equals(names.get(factory))));
  }

  /**
   * Chooses the producer whose Kafka connection settings the relay uses. The candidates are the
   * given Spring Cloud Stream binders, and the factories that appear to be in use (see {@link
   * #isIdle}). A candidate is left out if it has a setting that the relay does not support.
   */
  void choose(List<Connection> binders) {
    replaced.choose(
        Stream.concat(connections().stream().filter(each -> !isIdle(each)), binders.stream())
            .filter(each -> ProducerChecks.refusal(each, any -> {}).isEmpty())
            .toList());
  }

  /**
   * Updates the relay's Kafka settings from a producer that is about to send to a topic in {@code
   * outbox.kafka.topics}. Throws {@link InvalidInputException} if the relay cannot send the records
   * as this producer would, because the producer has unsupported settings or uses another cluster.
   */
  void admit(ProducerFactory<?, ?> factory, Map<String, Object> settings) {
    ProducerPlugins.requireSupported(settings);
    // The relay's connection is normally chosen when the application context starts. If a bean
    // sends earlier, during its own initialization, create all factory beans and choose the
    // connection here.
    if (!replaced.hasChosen()) {
      context.getBeansOfType(ProducerFactory.class);
      choose(List.of());
    }
    Connection own = connectionOf(factory);
    replaced.follow(new Connection(own.name(), settings), own);
  }

  synchronized List<ProducerFactory<?, ?>> factories() {
    return List.copyOf(names.keySet());
  }

  ReplacedProducer replaced() {
    return replaced;
  }

  OutboxTopics topics() {
    return topics;
  }
}
