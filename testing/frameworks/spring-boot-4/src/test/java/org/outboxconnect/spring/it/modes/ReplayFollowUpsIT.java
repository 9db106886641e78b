package org.outboxconnect.spring.it.modes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.spring.Idempotent;
import org.outboxconnect.spring.InboxEventListener;
import org.outboxconnect.spring.Outbox;
import org.outboxconnect.spring.it.Servers;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.EventListener;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;

/** Each kind of listener writes events in each way, and then gets the copies of a replay. */
@Tag("extended")
@ExtendWith(OutputCaptureExtension.class)
class ReplayFollowUpsIT {
  private static final List<String> CONSUMERS = List.of("single", "batch", "inbox");

  @EnableAsync
  @Import({Listeners.class, AsyncListeners.class, SimpleMeterRegistry.class})
  static class App {}

  record Reserved(String name) {}

  /** Its methods write only when the test lets them, after the consumers have finished. */
  static class AsyncListeners {
    private final Semaphore turns = new Semaphore(0);
    private final AtomicInteger finished = new AtomicInteger();
    @Autowired private Outbox outbox;
    @Autowired private KafkaTemplate<String, String> template;

    @Async
    @EventListener
    public void atOnce(Reserved reserved) {
      inTurn(() -> outbox.publish(OutboxEvent.of("async", reserved.name(), "Noted", "{}")));
    }

    @Async
    @TransactionalEventListener
    public void afterCommit(Reserved reserved) {
      inTurn(() -> template.send("reservations", reserved.name(), "{}").join());
    }

    private void inTurn(Runnable write) {
      turns.acquireUninterruptibly();
      write.run();
      finished.incrementAndGet();
    }

    public void finish(int calls) {
      turns.release(calls);
      await().until(() -> finished.get() == calls);
    }
  }

  static class Listeners {
    private final Outbox outbox;
    private final KafkaTemplate<String, String> template;
    private final ApplicationEventPublisher events;

    Listeners(
        Outbox outbox, KafkaTemplate<String, String> template, ApplicationEventPublisher events) {
      this.outbox = outbox;
      this.template = template;
      this.events = events;
    }

    @Idempotent
    @Transactional
    @KafkaListener(topics = "${topic}", groupId = "single")
    public void single(String value) {
      reserve("single " + value);
    }

    @Idempotent
    @Transactional
    @KafkaListener(topics = "${topic}", groupId = "batch", batch = "true")
    public void batch(List<String> values) {
      values.forEach(value -> reserve("batch " + value));
    }

    @InboxEventListener(consumer = "inbox", topics = "${topic}", type = "Placed")
    public void inbox(InboxMessage message) {
      reserve("inbox " + message.value());
    }

    private void reserve(String name) {
      outbox.publish(OutboxEvent.of("stock", name, "Reserved", "{}"));
      var _ = template.send("reservations", name, "{}");
      events.publishEvent(new Reserved(name));
    }

    @TransactionalEventListener(phase = TransactionPhase.BEFORE_COMMIT)
    public void on(Reserved reserved) {
      outbox.publish(OutboxEvent.of("mail", reserved.name(), "Queued", "{}"));
    }
  }

  private final String topic = Service.newTopic();

  @Test
  void should_drop_the_follow_ups_of_applied_events_and_skip_the_copies_for_others(
      CapturedOutput log) {
    UUID applied = UUID.randomUUID();
    send("original", applied, null);
    for (String consumer : CONSUMERS) {
      send("again", applied, consumer);
      send("unseen", UUID.randomUUID(), consumer);
    }
    send("last", UUID.randomUUID(), null);
    Map<String, Object> properties = new HashMap<>(Servers.newDatabase().properties());
    properties.put("topic", topic);
    properties.put("logging.level.org.outboxconnect.client.internal.FollowUps", "info");
    properties.put("outbox.migrations.outbox", true);
    properties.put("outbox.mode", "retained");
    properties.put("outbox.kafka.topics", "reservations");
    properties.put("outbox.relay.enabled", true);

    try (Service service = new Service(App.class, true, properties)) {
      for (String consumer : CONSUMERS) {
        service.awaitOffset(consumer, topic, 8);

        assertThat(
                service.jdbc.queryForList(
                    "SELECT aggregate_id FROM outbox WHERE aggregate_type IN ('stock', 'mail') AND aggregate_id LIKE ?",
                    String.class,
                    consumer + "%"))
            .map(name -> name.substring(consumer.length() + 1))
            .containsExactlyInAnyOrder("original", "original", "unseen", "unseen", "last", "last");
        assertThat(
                service
                    .context
                    .getBean(SimpleMeterRegistry.class)
                    .get("outbox.inbox.follow.ups.dropped")
                    .tag("consumer", consumer)
                    .counter()
                    .count())
            .isEqualTo(3);
      }
      service.context.getBean(AsyncListeners.class).finish(24);
      assertThat(service.jdbc.queryForObject("SELECT count(*) FROM outbox", Long.class))
          .isEqualTo(45);
      assertThat(log.getAll().lines().filter(line -> line.contains("after its listener has ended")))
          .hasSize(6);
    }
  }

  private void send(String value, UUID id, String replayFor) {
    var record = new ProducerRecord<>(topic, "key", value);
    record.headers().add("eventId", id.toString().getBytes(UTF_8));
    record.headers().add("eventType", "Placed".getBytes(UTF_8));
    if (replayFor != null) {
      record.headers().add("outboxReplayId", "1".getBytes(UTF_8));
      record.headers().add("outboxReplayFor", replayFor.getBytes(UTF_8));
      record.headers().add("outboxReplayFollowUps", "drop".getBytes(UTF_8));
    }
    Map<String, Object> kafka = Map.of("bootstrap.servers", Servers.broker().bootstrapServers());
    try (var producer =
        new KafkaProducer<>(kafka, new StringSerializer(), new StringSerializer())) {
      var _ = producer.send(record);
    }
  }
}
