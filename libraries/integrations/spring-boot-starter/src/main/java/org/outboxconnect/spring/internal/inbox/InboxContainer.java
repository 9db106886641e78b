package org.outboxconnect.spring.internal.inbox;

import static java.util.Objects.requireNonNullElse;

import java.util.Map;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.MessageListenerContainer;

/** Lets Spring Kafka's endpoint registry start and stop an inbox consumer. */
final class InboxContainer implements MessageListenerContainer {

  private final ManagedConsumer consumer;
  private final ContainerProperties properties;
  private final String id;
  private volatile boolean autoStartup;

  InboxContainer(
      ManagedConsumer consumer,
      ContainerProperties properties,
      @Nullable String id,
      boolean autoStartup) {
    this.consumer = consumer;
    this.properties = properties;
    this.id = requireNonNullElse(id, consumer.subscription().name());
    this.autoStartup = autoStartup;
  }

  @Override
  public void start() {
    consumer.start();
  }

  @Override
  public void stop() {
    consumer.stop().join();
  }

  @Override
  public void stop(Runnable callback) {
    var unused = consumer.stop().whenComplete((result, failure) -> callback.run());
  }

  @Override
  public boolean isRunning() {
    return consumer.isStarted();
  }

  @Override
  public boolean isInExpectedState() {
    return !consumer.hasFailed();
  }

  @Override
  public boolean isAutoStartup() {
    return autoStartup;
  }

  @Override
  public void setAutoStartup(boolean autoStartup) {
    this.autoStartup = autoStartup;
  }

  @Override
  public int getPhase() {
    return AnnotatedListeners.PHASE;
  }

  @Override
  public String getGroupId() {
    return consumer.subscription().name();
  }

  @Override
  public String getListenerId() {
    return id;
  }

  @Override
  public ContainerProperties getContainerProperties() {
    return properties;
  }

  @Override
  public void setupMessageListener(Object listener) {
    throw new UnsupportedOperationException(
        "The listener of an inbox container cannot be replaced");
  }

  /** Returns no metrics, because the consumer reports them to Micrometer instead. */
  @Override
  public Map<String, Map<MetricName, ? extends Metric>> metrics() {
    return Map.of();
  }
}
