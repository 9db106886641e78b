package org.outboxconnect.spring.it.reactive;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.r2dbc.spi.Parameter;
import io.r2dbc.spi.Parameters;
import io.r2dbc.spi.R2dbcType;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.outboxconnect.client.consumer.InboxSource;
import org.outboxconnect.spring.AggregateEvent;
import org.outboxconnect.spring.AggregateId;
import org.outboxconnect.spring.ReactiveOutbox;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.reactive.TransactionalOperator;
import reactor.core.publisher.Mono;

/** The example of docs/guides/reactive.md. */
public class ReactiveOrders {

  @Autowired DatabaseClient database;
  @Autowired ReactiveOutbox outbox;
  @Autowired TransactionalOperator transactions;

  // sample: write
  @AggregateEvent(aggregate = "order")
  record OrderPlaced(@AggregateId String orderId) {}

  public Mono<UUID> place(String orderId) {
    return database
        .sql("INSERT INTO orders (id) VALUES (:id)")
        .bind("id", orderId)
        .then()
        .then(outbox.publish(new OrderPlaced(orderId)))
        .as(transactions::transactional);
  }

  // sample: end

  // sample: consume-once
  @Bean // makes failed records wait, and lets the starter prune the inbox
  static InboxSource shippingSource(@Value("${orders.topic}") String topic) {
    return InboxSource.of("shipping", Map.of("group.id", "shipping"), topic);
  }

  @KafkaListener(topics = "${orders.topic}", groupId = "shipping")
  void on(ConsumerRecord<String, String> event) {
    database
        .sql("SELECT outbox_connect.inbox_first_record('shipping', $1::uuid, $2, $3, $4)")
        .bind(0, header(event, "eventId"))
        .bind(1, Parameters.in(R2dbcType.VARCHAR, event.key()))
        .bind(2, header(event, "eventType"))
        .bind(3, header(event, "outboxReplayFor"))
        .mapValue(Boolean.class)
        .one()
        .filter(isFirstTime -> isFirstTime)
        .flatMap(firstTime -> ship(event.key()))
        .as(transactions::transactional) // the inbox row and the shipment commit together
        .block(); // Kafka's offset is committed only after that
  }

  private static Parameter header(ConsumerRecord<?, ?> event, String name) {
    Header header = event.headers().lastHeader(name);
    return Parameters.in(
        R2dbcType.VARCHAR, header == null ? null : new String(header.value(), UTF_8));
  }

  // sample: end

  public Mono<Void> ship(String orderId) {
    return database.sql("INSERT INTO shipments (order_id) VALUES (:id)").bind("id", orderId).then();
  }
}
