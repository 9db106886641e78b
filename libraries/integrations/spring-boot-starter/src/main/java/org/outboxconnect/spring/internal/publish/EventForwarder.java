package org.outboxconnect.spring.internal.publish;

import static java.util.Objects.requireNonNull;

import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.spring.Outbox;
import org.outboxconnect.spring.internal.CurrentMessages;
import org.outboxconnect.spring.internal.EventClass;
import org.outboxconnect.spring.internal.JsonCodec;
import org.outboxconnect.spring.internal.OutboxProperties;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.core.Ordered;

/**
 * Writes an event to the outbox if it is published through {@code ApplicationEventPublisher} and
 * its class has {@code @AggregateEvent}. That includes the domain events of Spring Data. This
 * listener runs before the event's other listeners, so that the event is written before any events
 * that those listeners publish.
 */
public final class EventForwarder implements ApplicationListener<ApplicationEvent>, Ordered {

  private final ObjectProvider<Outbox> outbox;
  private final ObjectProvider<JsonCodec> json;
  private final OutboxProperties properties;
  private final BeanFactory beans;

  /**
   * Creates the forwarder, which looks up the outbox and the JSON codec only when an event needs
   * them.
   */
  public EventForwarder(BeanFactory beans, OutboxProperties properties) {
    this.beans = beans;
    this.json = beans.getBeanProvider(JsonCodec.class);
    this.properties = properties;
    this.outbox = beans.getBeanProvider(Outbox.class);
  }

  @Override
  public void onApplicationEvent(ApplicationEvent published) {
    Object event =
        published instanceof PayloadApplicationEvent<?> wrapper ? wrapper.getPayload() : published;
    if (EventClass.of(event.getClass()).filter(type -> !isBeingApplied(event, type)).isPresent()) {
      outbox
          .getIfAvailable(() -> {
            throw new IllegalStateException(
                "Cannot publish %s: there is no Outbox bean. [Hint: define a primary DataSource; with R2DBC, call ReactiveOutbox]"
                    .formatted(event.getClass().getName()));
          })
          .publish(event);
    }
  }

  /**
   * Whether this event was consumed from Kafka, and an inbox listener is applying it on this
   * thread. Such a listener may pass the event on to other beans through {@code
   * ApplicationEventPublisher}. If the event were then written to the outbox again, it would be
   * consumed again, in an endless loop.
   */
  private boolean isBeingApplied(Object event, EventClass type) {
    return CurrentMessages.get().stream().anyMatch(message -> carries(message, event, type));
  }

  private boolean carries(InboxMessage message, Object event, EventClass type) {
    if (!message.isText()
        || !type.topic(beans, properties).equals(message.topic())
        || !type.types().contains(message.eventType())
        || !type.aggregateIdOf(event).equals(message.key())) {
      return false;
    }
    JsonCodec codec = json.getObject();
    try {
      Object received = codec.read(requireNonNull(message.value()), event.getClass());
      return codec.serializer().toJson(received).equals(codec.serializer().toJson(event));
    } catch (Exception notThisEvent) {
      return false;
    }
  }

  /**
   * Returns false, so that Spring calls this listener on the thread that publishes the event.
   * Another thread could not write the event in the publisher's transaction.
   */
  @Override
  public boolean supportsAsyncExecution() {
    return false;
  }

  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE;
  }
}
