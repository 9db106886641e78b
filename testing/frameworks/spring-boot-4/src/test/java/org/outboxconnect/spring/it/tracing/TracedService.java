package org.outboxconnect.spring.it.tracing;

import com.sun.net.httpserver.HttpServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.StreamSupport;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.spring.InboxEventListener;
import org.outboxconnect.spring.Outbox;
import org.outboxconnect.spring.it.Servers;
import org.outboxconnect.spring.it.reactive.ReactiveOrders;
import org.outboxconnect.stack.process.TracedJvm;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.transaction.annotation.Transactional;

/** A service that writes an event for each request, and consumes it. */
final class TracedService {

  static class Orders {
    @Autowired JdbcTemplate jdbc;
    @Autowired Outbox outbox;
    @Autowired KafkaTemplate<Object, Object> kafka;

    @Value("${test.name}")
    String name;

    @Transactional
    public void publish() {
      outbox.publish(OutboxEvent.of(name, "o-42", "OrderPlaced", "{}"));
    }

    @Transactional
    public void send() {
      var _ = kafka.send(name + "-listed", "o-42", "placed");
    }

    @InboxEventListener(consumer = "${test.name}", topics = "${test.name}.events")
    public void ship(InboxMessage message) {
      jdbc.update("INSERT INTO shipments DEFAULT VALUES");
    }

    @KafkaListener(topics = "${test.name}-listed", groupId = "${test.name}-billing")
    public void bill(ConsumerRecord<String, String> record) {
      List<String> headers =
          StreamSupport.stream(record.headers().spliterator(), false).map(Header::key).toList();
      jdbc.update("INSERT INTO invoices VALUES (?)", String.join(",", headers));
    }
  }

  @Import(Orders.class)
  static class Blocking {}

  @Import(ReactiveOrders.class)
  static class Reactive {}

  private TracedService() {}

  public static void main(String[] unused) throws Exception {
    Map<String, Object> properties = new HashMap<>();
    System.getProperties().forEach((name, value) -> properties.put(name.toString(), value));
    properties.keySet().removeIf(name -> !name.matches("(spring|outbox|orders|test)\\..*"));
    ConfigurableApplicationContext app =
        Servers.start(
            properties.containsKey("spring.r2dbc.url") ? Reactive.class : Blocking.class,
            properties);
    HttpServer server =
        HttpServer.create(
            new InetSocketAddress(
                InetAddress.getLoopbackAddress(), Integer.getInteger(TracedJvm.PORT)),
            0);
    serve(server, "/publish", () -> app.getBean(Orders.class).publish());
    serve(server, "/send", () -> app.getBean(Orders.class).send());
    serve(server, "/reactive", () -> app.getBean(ReactiveOrders.class).place("o-42").block());
    server.start();
  }

  private static void serve(HttpServer server, String path, Runnable work) {
    server.createContext(
        path,
        request -> {
          try (request) {
            work.run();
            request.sendResponseHeaders(204, -1);
          }
        });
  }
}
