package org.outboxconnect.spring.consuming;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import brave.handler.MutableSpan;
import io.micrometer.core.instrument.MeterRegistry;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import javax.sql.DataSource;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.KafkaPayloadSerializer;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.consumer.InboxConsumer;
import org.outboxconnect.client.consumer.MessageHandler;
import org.outboxconnect.client.consumer.RedriveResult;
import org.outboxconnect.client.consumer.TransactionRunner;
import org.outboxconnect.spring.InboxDeadLetters;
import org.outboxconnect.spring.Outbox;
import org.outboxconnect.spring.consuming.ShippingApplication.Listeners;
import org.outboxconnect.spring.consuming.ShippingApplication.Operations;
import org.outboxconnect.spring.consuming.ShippingApplication.OrderCancelled;
import org.outboxconnect.spring.consuming.ShippingApplication.Spans;
import org.outboxconnect.spring.internal.ConsumerStates;
import org.outboxconnect.spring.it.MemoryStore;
import org.outboxconnect.spring.it.Servers;
import org.outboxconnect.test.CommittedEvent;
import org.outboxconnect.test.OutboxRecorder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;

/** Listeners in one JPA application. */
@Tag("extended")
class ListenersIT {

  private static final String PARCELS = "parcel.events";
  private static final String INVOICES = "invoice.events";
  private static final String REFUNDS = "refund.events";
  private static final String LABELS = "label.events";
  private static final int ATTEMPTS = 12;
  private static final int ALWAYS = Integer.MAX_VALUE;
  private static final ConditionFactory WAIT = await().atMost(Duration.ofSeconds(90));

  private static Topics topics;
  private static ConfigurableApplicationContext app;
  private static JdbcTemplate jdbc;
  private static Faults faults;

  @Import({ShippingApplication.class, Documents.class, MemoryStore.class})
  static class WithDocuments {}

  @BeforeAll
  static void start() {
    topics = new Topics(PARCELS, INVOICES, REFUNDS, LABELS, Documents.TOPIC);
    Map<String, Object> properties = Servers.newDatabase().properties();
    properties.put("spring.main.web-application-type", "servlet");
    properties.put("spring.jpa.hibernate.ddl-auto", "update");
    properties.put("spring.kafka.bootstrap-servers", Servers.broker().bootstrapServers());
    properties.put("spring.kafka.consumer.auto-offset-reset", "earliest");
    // Each retry fetches its record again, after the fetch that is in flight.
    properties.put("spring.kafka.consumer.fetch-max-wait", "100ms");
    properties.put("spring.kafka.consumer.group-id", "not-for-inbox-listeners");
    properties.put("management.tracing.sampling.probability", 1);
    properties.put("logging.level.org.springframework.kafka", "off");
    properties.put("outbox.mode", "retained");
    properties.put("outbox.listener.attempts", ATTEMPTS);
    properties.put("outbox.listener.first-backoff", "5ms");
    properties.put("outbox.listener.max-backoff", "20ms");
    app = Servers.start(WithDocuments.class, properties);
    jdbc = app.getBean(JdbcTemplate.class);
    faults = app.getBean(Faults.class);
  }

  @AfterAll
  static void stop() {
    app.close();
    topics.close();
  }

  @Test
  void should_save_20_rows_when_the_last_of_20_events_fails_once() throws Exception {
    faults.fail("a-20", 1);
    for (int i = 1; i <= 20; i++) {
      topics.send(PARCELS, "OrderPlaced", "a-" + i);
    }

    WAIT.until(() -> rows("shipping", "a-20") > 0 && faults.failures("a-20") == 1);

    assertThat(rows("shipping", "a-%")).isEqualTo(20);
    assertThat(jdbc.queryForList("SELECT id FROM outbox WHERE aggregate_id LIKE 'a-%'"))
        .as("events that the listener published")
        .hasSize(20);
    assertThat(app.getBean(ConsumerStates.class).running())
        .isEqualTo(Map.of("shipping", true, "billing", true));
    WAIT.until(() ->
        app.getBean(MeterRegistry.class)
                .get("outbox.inbox.messages")
                .tags("consumer", "shipping", "outcome", "first_time")
                .counter()
                .count()
            >= 20);
  }

  @Test
  void should_pass_bytes_stored_payloads_and_tombstones_to_the_methods_that_take_them()
      throws Exception {
    var scans = KafkaPayloadSerializer.of(Documents.SERIALIZER, "image/scan");
    List<OutboxEvent> events =
        List.of(
            document("Scanned").payload(new Documents.Scanned((byte) 7), scans).build(),
            document("Scanned").tombstone().build(),
            document("Attached").payloadBytes(new byte[2_000_000], "application/pdf").build());
    try (OutboxRecorder recorder = OutboxRecorder.start(app.getBean(DataSource.class))) {
      app.getBean(TransactionTemplate.class)
          .executeWithoutResult(status -> app.getBean(Outbox.class).publishAll(events));
      for (CommittedEvent event : recorder.eventsSoFar()) {
        if (event.aggregateType().equals("document")) {
          topics.send(event);
        }
      }
    }

    Documents documents = app.getBean(Documents.class);
    WAIT.until(() -> documents.calls.size() >= 4);
    assertThat(documents.calls)
        .containsExactlyInAnyOrder(
            "Scanned[pages=7]",
            "2 bytes of image/scan",
            "tombstone",
            "2000000 bytes of application/pdf");
    assertThat(app.getBean(MemoryStore.class).size()).isOne();
  }

  private static OutboxEvent.Builder document(String type) {
    return OutboxEvent.builder().aggregateType("document").aggregateId("d-1").eventType(type);
  }

  @Test
  void should_save_20_rows_when_a_hand_built_consumer_fails_a_batch_of_20() throws Exception {
    faults.fail("b-20", 1);
    for (int i = 1; i <= 20; i++) {
      topics.send(LABELS, "OrderPlaced", "b-" + i);
    }
    Map<String, Object> kafka =
        Map.of("bootstrap.servers", Servers.broker().bootstrapServers(), "group.id", "labels");
    TransactionRunner transactionRunner = app.getBean(TransactionRunner.class);
    Shipments shipments = app.getBean(Shipments.class);
    MessageHandler handler =
        (connection, message) -> {
          shipments.save(new Shipment("labels", message.key()));
          faults.check(message.key());
        };

    InboxConsumer consumer =
        InboxConsumer.builder()
            .kafka(kafka)
            .topics("label.events")
            .transactions(transactionRunner)
            .handler(handler)
            .build();
    try (consumer) {
      new Thread(consumer::run).start();
      WAIT.until(() -> topics.committed("labels", LABELS) == 20);
    }

    assertThat(faults.failures("b-20")).isOne();
    assertThat(rows("labels", "b-%")).isEqualTo(20);
  }

  @Test
  void should_dispatch_by_type_and_skip_other_types_and_duplicates() throws Exception {
    UUID placed = topics.send(PARCELS, "OrderPlaced", "c-1");
    topics.send(PARCELS, placed, "OrderPlaced", "c-1", Topics.payload("c-1"), Map.of());
    topics.send(PARCELS, UUID.randomUUID(), "OrderAudited", "c-1", "[]", Map.of());
    UUID cancelled = topics.send(PARCELS, "order.cancelled", "c-1");

    var calls = app.getBean(Listeners.class).cancellations();
    WAIT.until(() -> !calls.isEmpty());

    assertThat(calls).hasSize(1);
    assertThat(calls.get(0).event())
        .isEqualTo(new OrderCancelled("c-1", Instant.parse("2026-01-02T03:04:05Z")));
    assertThat(calls.get(0).id()).isEqualTo(cancelled);
    assertThat(calls.get(0).message().key()).isEqualTo("c-1");
    assertThat(rows("shipping", "c-1")).isOne();
  }

  @Test
  void should_dead_letter_what_cannot_be_read_flushed_or_applied_and_redrive_it() throws Exception {
    String tooLong = "d-too-long-for-its-column";
    faults.fail("d-failing", ALWAYS);
    topics.send(
        PARCELS, UUID.randomUUID(), "OrderPlaced", "d-unreadable", "{\"at\": \"never\"}", Map.of());
    topics.send(PARCELS, "OrderPlaced", tooLong);
    topics.send(PARCELS, "OrderPlaced", "d-failing");
    topics.send(PARCELS, "OrderPlaced", "d-fine");

    WAIT.until(() -> rows("shipping", "d-fine") == 1 && parked("shipping") == 3);
    assertThat(topics.keys("shipping.dead-letters"))
        .containsExactly("d-unreadable", tooLong, "d-failing");
    assertThat(rows("shipping", "d-%")).isOne();

    faults.fail("d-failing", 0);
    assertThat(app.getBean(Operations.class).redriveShipping())
        .isEqualTo(new RedriveResult(1, 0, 2, 2));
    assertThat(rows("shipping", "d-failing")).isOne();
    assertThatThrownBy(() -> app.getBean(InboxDeadLetters.class).redrive("shiping"))
        .hasMessageContainingAll("[shiping]", "shipping", "billing");
  }

  @Test
  void should_apply_or_dead_letter_what_a_plain_kafka_listener_drops() throws Exception {
    faults.fail("e-recovers", ATTEMPTS - 1);
    faults.fail("plain e-recovers", ATTEMPTS - 1);
    faults.fail("e-failing", ALWAYS);
    topics.send(INVOICES, "OrderPlaced", "e-recovers");
    UUID id = topics.send(INVOICES, "OrderPlaced", "e-duplicate");
    topics.send(INVOICES, id, "OrderPlaced", "e-duplicate", "{}", Map.of());
    topics.send(INVOICES, "OrderPlaced", "e-failing");
    topics.send(INVOICES, "OrderPlaced", "e-last");

    WAIT.until(() -> rows("plain", "e-last") == 1);
    assertThat(faults.failures("plain e-recovers")).as("Spring's default attempts").isEqualTo(10);
    assertThat(rows("plain", "e-recovers")).isZero();

    WAIT.until(() -> rows("billing", "e-last") == 1 && parked("billing") == 1);
    assertThat(faults.failures("e-recovers")).isEqualTo(ATTEMPTS - 1);
    assertThat(rows("billing", "e-recovers")).isOne();
    assertThat(rows("billing", "e-duplicate")).isOne();
    assertThat(rows("billing", "e-%")).isEqualTo(3);
    assertThat(topics.keys("billing.dead-letters")).containsExactly("e-failing");

    // The second listener of the group shares the dead-letter topic.
    faults.fail("Refund42", ALWAYS);
    topics.send(REFUNDS, UUID.randomUUID(), "Refund", "e-refund", "42", Map.of());
    WAIT.until(() -> parked("billing") == 2);
    faults.fail("e-failing", 0);
    faults.fail("Refund42", 0);
    assertThat(app.getBean(InboxDeadLetters.class).redrive("billing"))
        .isEqualTo(new RedriveResult(2, 0, 0, 0));
    assertThat(rows("billing", "e-failing")).isOne();
    assertThat(rows("refunds", "Refund42")).isOne();
  }

  @Test
  void should_continue_one_trace_from_the_http_request_to_the_handler() throws Exception {
    URI uri =
        URI.create(
            "http://127.0.0.1:%s/orders/f-1"
                .formatted(app.getEnvironment().getProperty("local.server.port")));
    HttpRequest post =
        HttpRequest.newBuilder(uri).POST(HttpRequest.BodyPublishers.noBody()).build();
    UUID id =
        UUID.fromString(
            HttpClient.newHttpClient().send(post, HttpResponse.BodyHandlers.ofString()).body());

    Map<String, Object> row =
        jdbc.queryForMap(
            "SELECT payload::text, headers ->> 'traceparent' AS traceparent FROM outbox WHERE id = ?",
            id);
    // createdAt keeps the event young, however long a loaded machine takes.
    Map<String, String> headers =
        Map.of(
            "traceparent",
            (String) row.get("traceparent"),
            "createdAt",
            Instant.now().plusSeconds(600).toString());
    topics.send(PARCELS, id, "OrderPlaced", "f-1", (String) row.get("payload"), headers);

    MutableSpan handler = span("messaging.message.id", id.toString());
    MutableSpan request = span("uri", "/orders/{id}");
    assertThat(handler.kind()).isEqualTo(brave.Span.Kind.CONSUMER);
    assertThat(handler.traceId()).isEqualTo(request.traceId());
    assertThat(handler.parentId()).isEqualTo(request.id());
    WAIT.until(() -> rows("shipping", "f-1") == 1);
  }

  @Test
  void should_link_to_the_trace_of_an_event_older_than_a_minute() throws Exception {
    String trace = "4bf92f3577b34da6a3ce929d0e0e4736";
    long millis = Instant.now().minusSeconds(61).toEpochMilli();
    UUID version7 = new UUID(millis << 16 | 0x7000, UUID.randomUUID().getLeastSignificantBits());
    topics.send(
        PARCELS,
        version7,
        "OrderPlaced",
        "g-1",
        Topics.payload("g-1"),
        Map.of("traceparent", "00-" + trace + "-00f067aa0ba902b7-01"));

    MutableSpan handler = span("messaging.message.id", version7.toString());
    assertThat(handler.traceId()).isNotEqualTo(trace);
    assertThat(handler.parentId()).isNull();
    assertThat(handler.tags()).containsValues(trace, "00f067aa0ba902b7");
  }

  private static MutableSpan span(String tag, String value) {
    List<MutableSpan> spans = app.getBean(Spans.class).ended;
    return WAIT.until(
            () -> spans.stream().filter(span -> value.equals(span.tag(tag))).findFirst(),
            Optional::isPresent)
        .orElseThrow();
  }

  private static int rows(String consumer, String orderIds) {
    return jdbc.queryForObject(
        "SELECT count(*) FROM shipment WHERE consumer = ? AND order_id LIKE ?",
        Integer.class,
        consumer,
        orderIds);
  }

  private static int parked(String consumer) {
    return jdbc.queryForObject(
        "SELECT count(*) FROM inbox_parked WHERE consumer = ?", Integer.class, consumer);
  }
}
