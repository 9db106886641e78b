package org.outboxconnect.spring.consuming;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.serialization.Deserializer;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.spring.InboxEventListener;
import org.outboxconnect.spring.it.Servers;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.client.RestClient;

/** Failures are classified by where they happen. With one attempt, a wrong class dead-letters. */
@Tag("extended")
class ListenerFailuresIT {

  private static final ConditionFactory WAIT = await().atMost(Duration.ofSeconds(90));
  private static final BlockingQueue<Integer> STATUSES = new LinkedBlockingQueue<>();
  private static final AtomicInteger REGISTRY_FAILURES = new AtomicInteger();
  private static final CountDownLatch TWO_HAVE_READ = new CountDownLatch(2);

  private static HttpServer http;
  private static Topics topics;
  private static JdbcTemplate jdbc;
  private static ConfigurableApplicationContext app;

  record Text(String value) {}

  /** Stands for a deserializer that needs a schema registry. */
  public static class Registered implements Deserializer<Text> {
    @Override
    public Text deserialize(String topic, byte[] bytes) {
      String value = new String(bytes, StandardCharsets.UTF_8);
      if (value.equals("invalid")) {
        throw new SerializationException();
      } else if (REGISTRY_FAILURES.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
        throw new SerializationException(new UncheckedIOException(new ConnectException()));
      }
      return new Text(value);
    }
  }

  static class Listeners {
    private final JdbcTemplate jdbc;

    Listeners(JdbcTemplate jdbc) {
      this.jdbc = jdbc;
    }

    // sample: isolation
    @InboxEventListener(consumer = "deposits", topics = "deposit.events")
    @Transactional(isolation = Isolation.SERIALIZABLE)
    public void deposit(InboxMessage message) throws InterruptedException {
      // sample: end
      int balance = jdbc.queryForObject("SELECT amount FROM balance", Integer.class);
      TWO_HAVE_READ.countDown();
      assertThat(TWO_HAVE_READ.await(60, TimeUnit.SECONDS)).isTrue();
      jdbc.update("UPDATE balance SET amount = ?", balance + 1);
    }

    @InboxEventListener(consumer = "callers", topics = "call.events")
    public void call(InboxMessage message) {
      RestClient.create("http://127.0.0.1:" + http.getAddress().getPort())
          .get()
          .retrieve()
          .toBodilessEntity();
    }

    @InboxEventListener(
        consumer = "texts",
        topics = "text.events",
        deserializer = "registered",
        deadLetterOn = IllegalArgumentException.class)
    public void read(Text text) {}

    @InboxEventListener(consumer = "keepers", topics = "request.events")
    @Transactional(noRollbackFor = IllegalStateException.class)
    public void keep(byte[] payload) {
      String value = new String(payload, StandardCharsets.UTF_8);
      jdbc.update("INSERT INTO checked_at_commit VALUES (?)", value);
      if (value.equals("kept")) {
        throw new IllegalStateException();
      }
    }
  }

  @Import(Listeners.class)
  static class App {
    @Bean
    Deserializer<Text> registered() {
      return new Registered();
    }
  }

  @BeforeAll
  static void start() throws Exception {
    http = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    http.createContext(
        "/",
        exchange -> {
          Integer status = STATUSES.poll();
          exchange.sendResponseHeaders(status == null ? 200 : status, -1);
          exchange.close();
        });
    http.start();
    Servers.broker().createTopic("deposit.events", 2);
    topics = new Topics("call.events", "text.events", "request.events");
    Servers.Database database = Servers.newDatabase();
    jdbc = new JdbcTemplate(database.dataSource());
    jdbc.execute("CREATE TABLE balance AS SELECT 0 AS amount");
    jdbc.execute(
        "CREATE TABLE checked_at_commit (value text UNIQUE DEFERRABLE INITIALLY DEFERRED)");
    Map<String, Object> properties = database.properties();
    properties.put("spring.data.jpa.repositories.enabled", false);
    properties.put("spring.kafka.bootstrap-servers", Servers.broker().bootstrapServers());
    properties.put("spring.kafka.consumer.auto-offset-reset", "earliest");
    properties.put("spring.kafka.consumer.fetch-max-wait", "50ms");
    properties.put("outbox.listener.concurrency", 2);
    properties.put("outbox.listener.attempts", 1);
    properties.put("outbox.listener.first-backoff", "5ms");
    app = Servers.start(App.class, properties);
  }

  @AfterAll
  static void stop() {
    app.close();
    topics.close();
    http.stop(0);
  }

  private static void send(String topic, String key, String value) throws Exception {
    topics.send(topic, UUID.randomUUID(), "Text", key, value, Map.of());
  }

  private static List<String> deadLetters(String consumer) {
    return jdbc.queryForList(
        "SELECT message_key FROM inbox_parked WHERE consumer = ?", String.class, consumer);
  }

  @Test
  void should_lose_no_update_of_two_serializable_listeners() throws Exception {
    WAIT.ignoreExceptions().until(() -> topics.owners("deposits") == 2);
    for (int deposit = 0; deposit < 16; deposit++) {
      send("deposit.events", "key-" + deposit, "{}");
    }

    WAIT.until(
        () -> jdbc.queryForList("SELECT FROM inbox WHERE consumer = 'deposits'").size() == 16);
    assertThat(jdbc.queryForObject("SELECT amount FROM balance", Integer.class)).isEqualTo(16);
  }

  @Test
  void should_wait_while_an_http_server_is_unavailable_but_not_after_other_errors()
      throws Exception {
    STATUSES.addAll(List.of(429, 502, 503, 504, 200, 500));
    send("call.events", "waits", "{}");
    send("call.events", "fails", "{}");

    WAIT.until(() -> topics.committed("callers", "call.events") == 2);
    assertThat(deadLetters("callers")).containsExactly("fails");
  }

  @Test
  void should_wait_while_a_deserializer_cannot_connect() throws Exception {
    REGISTRY_FAILURES.set(3);
    send("text.events", "valid", "valid");
    send("text.events", "invalid", "invalid");

    WAIT.until(() -> topics.committed("texts", "text.events") == 2);
    assertThat(REGISTRY_FAILURES).hasValue(0);
    assertThat(deadLetters("texts")).containsExactly("invalid");
  }

  @Test
  void should_follow_no_rollback_for_and_set_aside_only_the_event_whose_commit_fails()
      throws Exception {
    send("request.events", "first", "same");
    send("request.events", "violates", "same");
    send("request.events", "throws", "kept");
    send("request.events", "last", "other");

    WAIT.until(() -> topics.committed("keepers", "request.events") == 4);
    assertThat(deadLetters("keepers")).containsExactly("violates");
    assertThat(jdbc.queryForList("SELECT value FROM checked_at_commit", String.class))
        .containsExactlyInAnyOrder("same", "kept", "other");
  }
}
