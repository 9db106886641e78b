package org.outboxconnect.spring.internal.publish;

import static java.util.Objects.requireNonNull;

import java.util.Collection;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.spring.EventHeaders;
import org.outboxconnect.spring.internal.EventClass;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.util.function.SingletonSupplier;

/** Turns the application's objects into outbox events. */
public final class Events {

  private final OutboxWriter writer;
  private final BeanFactory beans;
  private final Supplier<List<EventHeaders>> headers;

  /**
   * Creates the converter. It looks up the application's {@code EventHeaders} beans only on first
   * use. Those beans may depend on the {@code Outbox} bean, which cannot be created without this
   * converter.
   */
  public Events(OutboxWriter writer, BeanFactory beans) {
    this.writer = writer;
    this.beans = beans;
    this.headers =
        SingletonSupplier.of(
                () -> beans.getBeanProvider(EventHeaders.class).orderedStream().toList())
            ::obtain;
  }

  /** Returns the writer whose serializer and size limits apply to the converted events. */
  public OutboxWriter writer() {
    return writer;
  }

  /** Converts the arguments of {@code Outbox.publishAll}, and adds the application's headers. */
  public List<OutboxEvent> of(Collection<?> events) {
    return events.stream().map(event -> withHeaders(convert(event))).toList();
  }

  private OutboxEvent withHeaders(OutboxEvent event) {
    OutboxEvent result = event;
    for (EventHeaders source : headers.get()) {
      result = result.withDefaultHeaders(source.of(result));
    }
    return result;
  }

  private OutboxEvent convert(Object event) {
    if (requireNonNull(event, "event") instanceof OutboxEvent ready) {
      return ready;
    }
    EventClass type =
        EventClass.of(event.getClass())
            .orElseThrow(() ->
                new IllegalArgumentException(
                    "Cannot publish %s: it is not an event. [Hint: annotate the class with @AggregateEvent; for a collection, call publishAll]"
                        .formatted(event.getClass().getName())));
    OutboxEvent built = type.toEvent(event, writer.event(), beans);
    // Refuse an empty JSON object, which usually means that the JSON mapper cannot see the class's
    // fields. A Java record is exempt. The mapper always sees a record's components, so an empty
    // object must be intended.
    if (built.payloadJson().equals("{}") && !(event instanceof Record)) {
      throw new IllegalArgumentException(
          "Cannot publish %s: the mapper found no properties, so the payload would be empty. [Hint: add getters, or use a record]"
              .formatted(event.getClass().getName()));
    }
    return built;
  }

  static List<UUID> ids(List<OutboxEvent> events) {
    return events.stream().map(OutboxEvent::id).toList();
  }

  static IllegalTransactionStateException noTransaction() {
    return new IllegalTransactionStateException(
        "Cannot publish: no transaction is active on the outbox's database. [Hint: publish inside the @Transactional method that changes your data, called through its Spring bean."
            + " If the data changes on another thread, publish in that thread's transaction. The transaction must be that of the primary DataSource, or for ReactiveOutbox of the primary ConnectionFactory]");
  }
}
