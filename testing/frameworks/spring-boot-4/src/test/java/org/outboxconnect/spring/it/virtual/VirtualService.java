package org.outboxconnect.spring.it.virtual;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.spring.Idempotent;
import org.outboxconnect.spring.InboxEventListener;
import org.outboxconnect.spring.Outbox;
import org.outboxconnect.spring.it.Servers;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.core.task.AsyncTaskExecutor;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.transaction.annotation.Transactional;

/**
 * Places and pays orders on Spring Boot's task executor, and notes on which thread each step has
 * run.
 */
@Import(VirtualService.Orders.class)
class VirtualService {

  static final int ORDERS = 30;

  static class Orders {
    final OutboxWriter writer = OutboxWriter.builder().mode(OutboxMode.RETAINED).build();

    @Autowired JdbcTemplate jdbc;
    @Autowired Outbox outbox;
    @Autowired KafkaTemplate<Object, Object> kafka;

    @Value("${test.name}")
    String name;

    @Transactional
    public void place(String order) {
      outbox.publish(OutboxEvent.of(name, order, "OrderPlaced", "{}"));
      var _ = kafka.send(name + "-listed", order, order);
      note("place", order);
    }

    /** Uses the inbox and the writer without Spring. The event shows that the handler has run. */
    public InboxOutcome pay(UUID payment) throws SQLException {
      return Inbox.forConsumer("payments")
          .apply(
              jdbc.getDataSource(),
              payment,
              (connection, id) ->
                  writer.append(
                      connection, OutboxEvent.of(name, id.toString(), "OrderPaid", "{}")));
    }

    @Idempotent
    @Transactional
    @KafkaListener(topics = "${test.name}-listed", groupId = "${test.name}-billing")
    public void bill(String order) {
      note("bill", order);
    }

    @InboxEventListener(consumer = "${test.name}", topics = "${test.name}.events")
    public void ship(InboxMessage message) {
      note("receive " + message.eventType(), message.key());
    }

    private void note(String step, String order) {
      boolean isVirtual = Thread.currentThread().toString().startsWith("VirtualThread");
      jdbc.update(
          "INSERT INTO steps VALUES (?, ?, ?)", step, order, isVirtual ? "virtual" : "platform");
    }
  }

  public static void main(String[] unused) throws Exception {
    Map<String, Object> properties = new HashMap<>();
    System.getProperties().forEach((name, value) -> properties.put(name.toString(), value));
    properties.keySet().removeIf(name -> !name.matches("(spring|outbox|test)\\..*"));
    ConfigurableApplicationContext app = Servers.start(VirtualService.class, properties);
    var threads = app.getBean("applicationTaskExecutor", AsyncTaskExecutor.class);
    Orders orders = app.getBean(Orders.class);
    List<Future<?>> calls = new ArrayList<>();
    for (int number = 0; number < ORDERS; number++) {
      String order = "o-" + number;
      UUID payment = new UUID(1, number);
      calls.add(threads.submit(() -> orders.place(order)));
      calls.add(threads.submit(() -> orders.pay(payment)));
      calls.add(threads.submit(() -> orders.pay(payment)));
    }
    for (Future<?> call : calls) {
      call.get();
    }
    app.getBean(JdbcTemplate.class).update("INSERT INTO steps VALUES ('finish', '', 'main')");
    new CountDownLatch(1).await(); // until the test kills this process
  }
}
