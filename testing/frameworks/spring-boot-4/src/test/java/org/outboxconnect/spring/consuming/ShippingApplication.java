package org.outboxconnect.spring.consuming;

import brave.handler.MutableSpan;
import brave.handler.SpanHandler;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.RedriveResult;
import org.outboxconnect.spring.AggregateEvent;
import org.outboxconnect.spring.AggregateId;
import org.outboxconnect.spring.EventId;
import org.outboxconnect.spring.InboxDeadLetters;
import org.outboxconnect.spring.InboxEventListener;
import org.outboxconnect.spring.Outbox;
import org.springframework.context.annotation.Import;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** A JPA application with every kind of listener. Each test has its own consumer or order IDs. */
@Import({
  Faults.class,
  ShippingApplication.Listeners.class,
  ShippingApplication.Orders.class,
  ShippingApplication.Spans.class,
  ShippingApplication.Operations.class
})
class ShippingApplication {

  @AggregateEvent(aggregate = "parcel")
  record OrderPlaced(@AggregateId String orderId, Instant at) {}

  @AggregateEvent(aggregate = "parcel", type = "order.cancelled")
  record OrderCancelled(@AggregateId String orderId, Instant at) {}

  @AggregateEvent(aggregate = "shipment")
  record Shipped(@AggregateId String orderId) {}

  record Call(OrderCancelled event, UUID id, InboxMessage message) {}

  /** Proxied because of {@code @Transactional}; the proxy's own fields are null. */
  static class Listeners {

    private final Shipments shipments;
    private final Faults faults;
    private final Outbox outbox;
    private final List<Call> cancellations = new CopyOnWriteArrayList<>();

    Listeners(Shipments shipments, Faults faults, Outbox outbox) {
      this.outbox = outbox;
      this.shipments = shipments;
      this.faults = faults;
    }

    List<Call> cancellations() {
      return cancellations;
    }

    // sample: listener
    @InboxEventListener(consumer = "shipping")
    void on(OrderPlaced event) throws IOException {
      ship("shipping", event.orderId());
    }

    // sample: end

    @InboxEventListener(consumer = "shipping")
    void on(OrderCancelled event, @EventId UUID id, InboxMessage message) {
      cancellations.add(new Call(event, id, message));
    }

    @InboxEventListener(consumer = "billing", topics = "invoice.events")
    void bill(InboxMessage event) throws IOException {
      ship("billing", event.key());
    }

    @InboxEventListener(consumer = "billing", topics = "refund.events")
    void refund(byte[] payload, InboxMessage event) throws IOException {
      ship("refunds", event.eventType() + new String(payload, StandardCharsets.UTF_8));
    }

    /** The control: Spring Kafka's defaults, without the inbox. */
    @KafkaListener(topics = "invoice.events", groupId = "plain")
    @Transactional(rollbackFor = Exception.class)
    void billWithoutInbox(ConsumerRecord<String, String> event) throws IOException {
      shipments.save(new Shipment("plain", event.key()));
      faults.check("plain " + event.key());
    }

    private void ship(String consumer, String orderId) throws IOException {
      outbox.publish(new Shipped(orderId));
      shipments.save(new Shipment(consumer, orderId));
      faults.check(orderId);
    }
  }

  static class Operations {

    private final InboxDeadLetters deadLetters;

    Operations(InboxDeadLetters deadLetters) {
      this.deadLetters = deadLetters;
    }

    RedriveResult redriveShipping() {
      return deadLetters.redrive("shipping");
    }
  }

  @RestController
  static class Orders {

    private final Outbox outbox;

    Orders(Outbox outbox) {
      this.outbox = outbox;
    }

    @PostMapping("/orders/{id}")
    @Transactional
    public String place(@PathVariable String id) {
      return outbox.publish(new OrderPlaced(id, Instant.now())).toString();
    }
  }

  static class Spans extends SpanHandler {

    final List<MutableSpan> ended = new CopyOnWriteArrayList<>();

    @Override
    public boolean end(brave.propagation.TraceContext context, MutableSpan span, Cause cause) {
      ended.add(span);
      return true;
    }
  }
}
