package org.outboxconnect.spring.it.sends;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpSession;
import jakarta.servlet.http.HttpSessionEvent;
import jakarta.servlet.http.HttpSessionListener;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.CurrentTransaction;
import org.outboxconnect.client.OutboxProducer;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.spring.InboxEventListener;
import org.outboxconnect.spring.it.Servers;
import org.outboxconnect.stack.process.Wait;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.messaging.handler.annotation.SendTo;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.servlet.HandlerInterceptor;
import org.springframework.web.servlet.config.annotation.InterceptorRegistry;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;

/** What default settings do with a send outside a transaction, or with its own event ID. */
@Tag("ci")
class DefaultSendsIT {
  private static final String TOPIC = "t" + UUID.randomUUID();
  private static final List<String> INPUTS = List.of("-plain", "-inbox", "-replied");
  private static ConfigurableApplicationContext app;
  private static KafkaTemplate<String, String> template;
  private static KafkaConsumer<String, String> consumer;

  @EnableAsync
  @EnableScheduling
  @Import({Controller.class, Senders.class})
  static class Application implements WebMvcConfigurer {
    @Override
    public void addInterceptors(InterceptorRegistry interceptors) {
      HandlerInterceptor audit =
          new HandlerInterceptor() {
            @Override
            public void afterCompletion(
                HttpServletRequest request,
                HttpServletResponse response,
                Object handler,
                Exception e) {
              send("audit");
            }
          };
      interceptors.addInterceptor(audit).addPathPatterns("/rejected");
    }

    @Bean
    HttpSessionListener logouts() {
      return new HttpSessionListener() {
        @Override
        public void sessionDestroyed(HttpSessionEvent event) {
          send("logout");
        }
      };
    }
  }

  @RestController
  static class Controller {
    @PostMapping("/orders")
    void place() {
      send("request");
    }

    @PostMapping("/rejected")
    void reject(HttpSession session) {
      session.invalidate();
      throw new UnsupportedOperationException();
    }

    @ExceptionHandler(UnsupportedOperationException.class)
    void announce() {
      send("rejection");
    }
  }

  static class Senders {
    @Autowired KafkaTemplate<String, String> kafka;

    @Async
    public void sendAsynchronously() {
      send("async");
    }

    @KafkaListener(topics = "${test.topic}-plain", groupId = "plain")
    public void forward(ConsumerRecord<String, String> record) {
      kafka.send(new ProducerRecord<>(TOPIC, null, "key", "forwarded", record.headers())).join();
    }

    @InboxEventListener(consumer = "inbox", topics = "${test.topic}-inbox")
    public void forward(InboxMessage message) {
      kafka.send(withId(TOPIC, "forwarded", message.headers().get("eventId"))).join();
    }

    @KafkaListener(topics = "${test.topic}-replied", groupId = "replied")
    @SendTo("${test.topic}")
    public String reply(String value) {
      return "reply";
    }
  }

  @BeforeAll
  @SuppressWarnings("unchecked")
  static void start() {
    Servers.broker().createTopic(TOPIC, 1);
    INPUTS.forEach(suffix -> Servers.broker().createTopic(TOPIC + suffix, 1));
    Map<String, Object> properties = Servers.newDatabase().properties();
    properties.put("spring.main.web-application-type", "servlet");
    properties.put("spring.kafka.bootstrap-servers", Servers.broker().bootstrapServers());
    properties.put("spring.kafka.consumer.auto-offset-reset", "earliest");
    properties.put("test.topic", TOPIC);
    properties.put("outbox.kafka.topics", TOPIC);
    properties.put("outbox.relay.enabled", true);
    app = Servers.start(Application.class, properties);
    template = app.getBean(KafkaTemplate.class);
    consumer =
        new KafkaConsumer<>(
            Map.of("bootstrap.servers", Servers.broker().bootstrapServers()),
            new StringDeserializer(),
            new StringDeserializer());
    consumer.assign(List.of(new TopicPartition(TOPIC, 0)));
    consumer.seek(new TopicPartition(TOPIC, 0), 0);
  }

  @AfterAll
  static void stop() {
    consumer.close();
    app.close();
  }

  @Test
  void should_fail_a_send_outside_a_transaction_when_the_caller_gets_the_exception()
      throws Exception {
    assertThat(post("orders")).isEqualTo(500);
    assertThatThrownBy(() -> send("test"))
        .hasStackTraceContaining("outside a transaction")
        .hasStackTraceContaining("outside-transaction=warn");
    inTransaction(status -> send("end"));
    assertThat(await(1)).extracting(ConsumerRecord::value).containsExactly("end");
  }

  @Test
  void should_store_a_send_whose_exception_nobody_would_get() {
    inTransaction(status -> sendAfterCompletion("committed"));
    inTransaction(status -> {
      sendAfterCompletion("rolled back");
      status.setRollbackOnly();
    });
    app.getBean(Senders.class).sendAsynchronously();
    var unusedTask =
        app.getBean(TaskScheduler.class).schedule(() -> send("scheduled"), Instant.now());
    var unusedFuture =
        CompletableFuture.completedFuture("callback").thenAccept(DefaultSendsIT::send);
    new Thread(() -> send("thread")).start();
    template.send(TOPIC + "-replied", "request").join();
    try (var producer =
        new OutboxProducer<>(
            Map.of(),
            new StringSerializer(),
            new StringSerializer(),
            app.getBean(CurrentTransaction.class))) {
      var _ = producer.send(new ProducerRecord<>(TOPIC, "key", "producer"));
    }

    assertThat(await(8))
        .extracting(ConsumerRecord::value)
        .containsExactlyInAnyOrder(
            "committed",
            "rolled back",
            "async",
            "scheduled",
            "callback",
            "thread",
            "reply",
            "producer");
  }

  @Test
  void should_store_a_send_whose_exception_the_web_stack_would_only_log() throws Exception {
    assertThat(post("rejected")).isEqualTo(200);

    assertThat(await(3))
        .extracting(ConsumerRecord::value)
        .containsExactly("logout", "rejection", "audit");
  }

  @Test
  void should_leave_the_application_a_plain_kafka_consumer() {
    try (var own = app.getBean(ConsumerFactory.class).createConsumer("own", "")) {
      assertThat(own).isInstanceOf(KafkaConsumer.class);
    }
  }

  @Test
  void should_replace_an_event_id_that_is_copied_from_the_consumed_record() {
    String id = UUID.randomUUID().toString();

    template.send(withId(TOPIC + "-plain", "{}", id)).join();
    template.send(withId(TOPIC + "-inbox", "{}", id)).join();

    assertThat(await(2))
        .extracting(record -> new String(record.headers().lastHeader("eventId").value(), UTF_8))
        .doesNotContain(id)
        .doesNotHaveDuplicates();
  }

  @Test
  void should_fail_a_send_with_an_event_id_of_the_application() {
    ProducerRecord<String, String> own = withId(TOPIC, "own", UUID.randomUUID().toString());

    assertThatThrownBy(() -> inTransaction(status -> template.send(own).join()))
        .hasStackTraceContaining("outbox.kafka.keep-event-id=true");

    inTransaction(status -> send("end"));
    assertThat(await(1)).extracting(ConsumerRecord::value).containsExactly("end");
  }

  @Test
  void should_replace_an_event_id_whose_refusal_nobody_would_notice() {
    String id = UUID.randomUUID().toString();

    CompletableFuture.runAsync(() -> template.send(withId(TOPIC, "async", id)).join()).join();

    assertThat(await(1).get(0).headers().lastHeader("eventId").value()).asString().isNotEqualTo(id);
  }

  private static int post(String path) throws Exception {
    String port = app.getEnvironment().getProperty("local.server.port");
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:%s/%s".formatted(port, path)))
            .POST(HttpRequest.BodyPublishers.noBody())
            .build();
    return HttpClient.newHttpClient()
        .send(request, HttpResponse.BodyHandlers.discarding())
        .statusCode();
  }

  private static ProducerRecord<String, String> withId(String topic, String value, String id) {
    ProducerRecord<String, String> record = new ProducerRecord<>(topic, "key", value);
    record.headers().add("eventId", id.getBytes(UTF_8));
    return record;
  }

  private static void send(String value) {
    var _ = template.send(TOPIC, "key", value);
  }

  private static void sendAfterCompletion(String value) {
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void afterCompletion(int status) {
            send(value);
          }
        });
  }

  private static void inTransaction(Consumer<TransactionStatus> body) {
    app.getBean(TransactionTemplate.class).executeWithoutResult(body);
  }

  private static List<ConsumerRecord<String, String>> await(int count) {
    List<ConsumerRecord<String, String>> records = new ArrayList<>();
    Wait.require(
        count + " records",
        Duration.ofSeconds(60),
        () -> {
          consumer.poll(Duration.ofMillis(50)).forEach(records::add);
          return records.size() >= count;
        });
    return records;
  }
}
