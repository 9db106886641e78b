package org.outboxconnect.spring.internal.producer;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.outboxconnect.client.internal.ProducerPlugins;
import org.outboxconnect.contract.internal.InvalidInputException;
import org.outboxconnect.spring.Outbox;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.ProducerFactory;

/**
 * Checks at startup that the application's Kafka producers can send the topics in {@code
 * outbox.kafka.topics} through the outbox. The checks run in the first lifecycle phase, when the
 * Kafka listeners are already registered but have not started.
 */
record ProducerChecks(ProducerHooks hooks, ConfigurableApplicationContext context)
    implements SmartLifecycle {
  private static final Log LOG = LogFactory.getLog(ProducerChecks.class);

  @Override
  public void start() {
    String[] outboxes = context.getBeanNamesForType(Outbox.class);
    if (hooks.topics().isEmpty()) {
      if (Stream.of(outboxes)
              .anyMatch(name -> context.getBeanFactory().getDependentBeans(name).length > 0)
          && hooks.factories().stream().anyMatch(ProducerChecks::hasOwnSerializers)) {
        LOG.warn(
            "The application configures Kafka serializers, which Outbox.publish ignores: it sends a text key and JSON. [Hint: to keep the records of a KafkaTemplate, list its topics in outbox.kafka.topics; see docs/guides/existing-service.md]");
      }
      return;
    } else if (outboxes.length == 0) {
      throw new InvalidInputException(
          "outbox.kafka.topics is set, but there is no Outbox bean",
          "define a primary DataSource, or add outbox-mongodb; with R2DBC, remove the property and publish with ReactiveOutbox");
    }
    hooks.hookBeans();
    hooks.topics().transaction();
    excludeRetryTopics();
    List<Connection> binders = Binders.of(context);
    hooks.choose(binders);
    requireUsableFactory(binders);
    if (!context.getEnvironment().containsProperty("outbox.relay.enabled")
        && !context.getEnvironment().containsProperty("outbox.relay.embedded")) {
      LOG.warn(
          "outbox.kafka.topics is set, but this application runs no relay, so its records wait for one. [Hint: set outbox.relay.enabled=true; if a connector or another process relays them, set it to false]");
    }
  }

  private static boolean hasOwnSerializers(ProducerFactory<?, ?> factory) {
    return factory instanceof DefaultKafkaProducerFactory
        && Stream.of(
                factory.getKeySerializer() == null
                    ? factory.getConfigurationProperties().get("key.serializer")
                    : factory.getKeySerializer(),
                factory.getValueSerializer() == null
                    ? factory.getConfigurationProperties().get("value.serializer")
                    : factory.getValueSerializer())
            .anyMatch(serializer ->
                serializer != null && !serializer.toString().contains(".StringSerializer"));
  }

  private void excludeRetryTopics() {
    context.getBeanProvider(KafkaListenerEndpointRegistry.class).stream()
        .flatMap(registry -> registry.getListenerContainers().stream())
        .filter(container -> container.getMainListenerId() != null)
        .flatMap(container -> Stream.ofNullable(container.getContainerProperties().getTopics()))
        .flatMap(Stream::of)
        .forEach(hooks.topics()::excludeRetryTopic);
  }

  /**
   * Fails if no producer factory can send through the outbox. If at least one factory can, this
   * method only warns about the others, because it cannot know which factory sends the topics in
   * {@code outbox.kafka.topics}.
   */
  private void requireUsableFactory(List<Connection> binders) {
    List<Connection> factories = new ArrayList<>(hooks.connections());
    if (hooks.replaced().hasChosen()) {
      factories.removeIf(hooks::isIdle);
    }
    factories.addAll(binders);
    List<String> refusals =
        factories.stream()
            .flatMap(each -> refusal(each, hooks.replaced()::requireCluster).stream())
            .toList();
    if (!refusals.isEmpty() && refusals.size() == factories.size()) {
      throw new IllegalStateException(
          "Cannot send outbox.kafka.topics through the outbox. " + refusals.get(0));
    }
    refusals.forEach(refusal ->
        LOG.warn("One producer factory will fail any send to outbox.kafka.topics. " + refusal));
  }

  /**
   * Returns the reason why this producer's records cannot go through the outbox, or an empty result
   * if they can. For example, the producer may have a setting that the relay does not support. Such
   * a setting matters because the relay sends the records to Kafka in place of the producer.
   */
  static Optional<String> refusal(Connection producer, Consumer<Connection> furtherCheck) {
    try {
      ProducerPlugins.requireSupported(producer.settings());
      furtherCheck.accept(producer);
      return Optional.empty();
    } catch (InvalidInputException e) {
      return Optional.of("[%s]: %s".formatted(producer.name(), e.getMessage()));
    }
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
}
