package org.outboxconnect.spring.internal.relay;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.outboxconnect.spring.internal.BeanNames;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.util.ClassUtils;

/**
 * Sets the order in which Spring destroys beans at shutdown.
 *
 * <p>A <i>sender</i> is a bean that can send Kafka records. When the records of a {@code
 * KafkaTemplate} go through the outbox, a sender also needs the outbox's beans, the relay and the
 * database's beans. Spring sees only the sender's dependency on the template, and so could destroy
 * those beans while the sender still sends.
 *
 * <p>This class therefore makes Spring destroy the senders first, then the outbox's beans, then the
 * relay, and finally the database's beans.
 */
public final class ShutdownOrder implements ApplicationListener<ContextClosedEvent> {

  /**
   * A placeholder bean name under which the senders are collected. No bean has this name. Each
   * sender must be registered as a dependent of this name with {@code registerDependentBean}.
   */
  public static final String SENDERS = "outboxSenders";

  static final String NAME = "outboxShutdownOrder";

  /**
   * The bean types, grouped into layers. The beans of each layer need the beans of the layers that
   * precede it in this list. Spring must therefore destroy the layers from last to first.
   *
   * <p>The senders have no layer of their own. They are registered as dependents of the {@code
   * ShutdownOrder} bean, so Spring destroys them before that bean's layer.
   */
  private static final List<List<String>> LAYERS =
      List.of(
          List.of(
              "javax.sql.DataSource",
              "org.springframework.data.mongodb.MongoDatabaseFactory",
              "org.springframework.transaction.TransactionManager",
              "io.micrometer.core.instrument.MeterRegistry"),
          List.of(ManagedRelay.class.getName()),
          List.of(
              "org.outboxconnect.client.OutboxWriter",
              "org.outboxconnect.spring.Outbox",
              "org.outboxconnect.spring.ReactiveOutbox"),
          List.of("org.outboxconnect.client.CurrentTransaction"),
          List.of(ShutdownOrder.class.getName()),
          List.of("org.springframework.cloud.stream.function.StreamBridge"));

  /**
   * The type of executors, which count as senders. With Spring's await-termination setting, an
   * executor runs its last tasks while it is being destroyed, and those tasks can send.
   */
  private static final String EXECUTOR = "java.util.concurrent.Executor";

  private final ConfigurableApplicationContext context;

  ShutdownOrder(ConfigurableApplicationContext context) {
    this.context = context;
  }

  /**
   * Registers the dependencies between the beans, from which Spring derives the order of
   * destruction. This happens only when the context closes, because registering them earlier could
   * affect the application's startup.
   */
  @Override
  public void onApplicationEvent(ContextClosedEvent event) {
    if (!context.equals(event.getApplicationContext())) {
      return;
    }
    ConfigurableListableBeanFactory beans = context.getBeanFactory();
    String[] senders = beans.getDependentBeans(SENDERS);
    // Senders are registered only if outbox.kafka.topics lists topics.
    if (senders.length > 0) {
      List<String> created = List.of(beans.getSingletonNames());
      Stream.concat(
              Stream.of(senders), Stream.concat(namesOf(EXECUTOR), withDestroyCallbacks(beans)))
          // Sort the newest bean first, which is Spring's usual order of destruction.
          .sorted(Comparator.<String>comparingInt(created::indexOf).reversed())
          .forEach(name -> beans.registerDependentBean(BeanNames.of(NAME, beans), name));
    }
    List<String> needed = List.of();
    for (List<String> layer : LAYERS) {
      List<String> names = layer.stream().flatMap(this::namesOf).toList();
      needed.forEach(each -> names.forEach(name -> beans.registerDependentBean(each, name)));
      needed = names.isEmpty() ? needed : names;
    }
    namesOf(ManagedRelay.class.getName())
        .forEach(name -> beans.getBean(name, ManagedRelay.class).runUntilDestroyed());
  }

  /**
   * Returns the beans with destroy callbacks. They count as senders, because such a callback can
   * look up a {@code KafkaTemplate} and send a record. The result omits the beans that the outbox
   * itself depends on, such as a bean that opens a network tunnel to the database.
   */
  private Stream<String> withDestroyCallbacks(ConfigurableListableBeanFactory beans) {
    Set<String> needed = new HashSet<>();
    Deque<String> open =
        new ArrayDeque<>(LAYERS.stream().flatMap(List::stream).flatMap(this::namesOf).toList());
    while (!open.isEmpty()) {
      String name = open.pop();
      if (needed.add(name)) {
        open.addAll(List.of(beans.getDependenciesForBean(name)));
      }
    }
    return Stream.of(beans.getSingletonNames())
        .filter(name -> !needed.contains(name) && hasCallback(beans, name));
  }

  private static boolean hasCallback(ConfigurableListableBeanFactory beans, String name) {
    return beans.containsBeanDefinition(name)
        && ((beans.getMergedBeanDefinition(name) instanceof RootBeanDefinition definition
                && !definition.getExternallyManagedDestroyMethods().isEmpty())
            || (beans.getSingleton(name) instanceof DisposableBean bean
                && !bean.getClass().getName().startsWith("org.springframework.")));
  }

  private Stream<String> namesOf(String type) {
    ClassLoader loader = context.getClassLoader();
    return ClassUtils.isPresent(type, loader)
        ? Stream.of(
            context.getBeanNamesForType(ClassUtils.resolveClassName(type, loader), false, false))
        : Stream.empty();
  }

  @Override
  public boolean supportsAsyncExecution() {
    return false;
  }
}
