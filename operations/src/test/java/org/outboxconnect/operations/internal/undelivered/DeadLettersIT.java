package org.outboxconnect.operations.internal.undelivered;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.consumer.InboxConsumer;
import org.outboxconnect.client.consumer.KeyPolicy;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;

@Tag("extended")
class DeadLettersIT {

  @RegisterExtension final Installation db = new Installation();
  private final Set<String> poison = ConcurrentHashMap.newKeySet();

  private InboxConsumer startConsumer() {
    InboxConsumer consumer =
        InboxConsumer.builder()
            .kafka(
                Map.of(
                    "bootstrap.servers",
                    Installation.broker().bootstrapServers(),
                    "group.id",
                    db.name()))
            .topics(db.topic())
            .dataSource(db.dataSource())
            .keyPolicy(KeyPolicy.WAIT)
            .attempts(1)
            .handler((connection, message) -> {
              String n = message.value().replaceAll("\\D", "");
              if (poison.contains(n)) {
                throw new IllegalStateException();
              }
              try (var effect = connection.createStatement()) {
                effect.execute("INSERT INTO effects (n) VALUES (%s)".formatted(n));
              }
            })
            .build();
    new Thread(consumer::run).start();
    return consumer;
  }

  private void install() throws SQLException {
    db.installSchema();
    db.run("CREATE TABLE effects (position serial, n int)");
    Installation.broker().createTopic(db.topic(), 1);
    Installation.broker().createTopic(db.name() + ".dead-letters", 1, Map.of("retention.ms", "-1"));
  }

  /** Sends the numbers from 1 with one key, until it is closed. */
  private AutoCloseable startTraffic(AtomicInteger sent) {
    KafkaProducer<String, String> producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", Installation.broker().bootstrapServers()),
            new StringSerializer(),
            new StringSerializer());
    Runnable send =
        () -> {
          var record =
              new ProducerRecord<>(db.topic(), "busy", String.valueOf(sent.incrementAndGet()));
          record.headers().add("id", UUID.randomUUID().toString().getBytes(StandardCharsets.UTF_8));
          var _ = producer.send(record);
        };
    ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    var _ = thread.scheduleWithFixedDelay(send, 0, 50, TimeUnit.MILLISECONDS);
    return () -> {
      try (producer) {
        thread.shutdown();
        assertThat(thread.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
      }
    };
  }

  private String idOf(int n) throws SQLException {
    return db.texts("SELECT id FROM outbox WHERE payload->>'n' = '%d'".formatted(n)).get(0);
  }

  @Test
  @SuppressWarnings("try") // the consumer only has to run
  void should_have_the_consumer_apply_dead_letters_once_and_in_order() throws Exception {
    install();
    db.append(1, 6, 3); // the keys have 1 and 4, 2 and 5, 3 and 6
    db.start(db.connector("outbox-polling.json"));
    poison.addAll(List.of("1", "2", "3"));
    Ctl ctl = db.ctl();
    try (InboxConsumer consumer = startConsumer()) {
      db.await("SELECT count(*) = 6 FROM inbox_parked");
      db.records(db.name() + ".dead-letters", 6);
    }
    assertThat(ctl.run("dead-letters", "list").exits(0).out())
        .contains(idOf(1), "IllegalStateException", "waits");
    assertThat(ctl.run("dead-letters", "show", idOf(2), "--payload").exits(0).out())
        .contains("{\"n\": 2}");

    poison.remove("1");
    ctl.run("dead-letters", "discard", idOf(2), "--yes").exits(0);
    assertThat(ctl.run("dead-letters", "retry", idOf(1), "--wait", "0s", "--yes").exits(1).err())
        .contains("the request stays");
    try (InboxConsumer consumer = startConsumer()) {
      db.await("SELECT count(*) = 2 FROM inbox_parked");
      assertThat(db.texts("SELECT n FROM effects ORDER BY position"))
          .containsExactlyInAnyOrder("1", "4", "5")
          .containsSubsequence("1", "4");

      assertThat(ctl.run("dead-letters", "retry", "--all", "--yes").exits(1).err())
          .contains("2 dead letter(s) of %s remain".formatted(db.name()));
      assertThat(db.texts("SELECT attempts FROM inbox_parked ORDER BY record_offset"))
          .containsExactly("2", "0");

      poison.clear();
      ctl.run("dead-letters", "retry", idOf(3), "--yes").exits(0);
    }
    assertThat(db.texts("SELECT n FROM effects ORDER BY position")).hasSize(5).endsWith("3", "6");
  }

  @Test
  @SuppressWarnings("try")
  void should_release_a_busy_key_with_one_retry() throws Exception {
    install();
    poison.add("1");
    AtomicInteger sent = new AtomicInteger();
    try (InboxConsumer consumer = startConsumer()) {
      try (AutoCloseable traffic = startTraffic(sent)) {
        db.await("SELECT count(*) > 2 FROM inbox_parked");
        poison.clear();

        db.ctl().run("dead-letters", "retry", "--all", "--yes").exits(0);

        assertThat(db.texts("SELECT reason FROM inbox_parked")).isEmpty();
      }
      db.await("SELECT count(*) = %d FROM effects".formatted(sent.get()));
    }
    assertThat(db.texts("SELECT n FROM effects ORDER BY position"))
        .map(Integer::valueOf)
        .isSorted()
        .doesNotHaveDuplicates();
  }

  @Test
  @SuppressWarnings("try")
  void should_exit_with_1_when_a_later_record_of_the_key_remains() throws Exception {
    install();
    poison.addAll(List.of("1", "3"));
    try (InboxConsumer consumer = startConsumer();
        AutoCloseable traffic = startTraffic(new AtomicInteger())) {
      db.await("SELECT count(*) > 2 FROM inbox_parked");
      poison.remove("1");
      String id = db.texts("SELECT message_id FROM inbox_parked WHERE reason = 'failed'").get(0);

      assertThat(db.ctl().run("dead-letters", "retry", id, "--yes").exits(1).err())
          .contains("of %s remain".formatted(db.name()));
    }
    assertThat(db.texts("SELECT n FROM effects ORDER BY position")).containsExactly("1", "2");
    assertThat(db.texts("SELECT sum(attempts) FROM inbox_parked")).containsExactly("1");
  }

  @Test
  void should_not_discard_for_two_consumers_at_once() throws Exception {
    db.installSchema();
    db.run(
        "INSERT INTO inbox_parked SELECT unnest('{billing,shipping}'::text[]), 't', 0, 7, NULL, NULL, 'unreadable', NULL, 0");

    assertThat(db.ctl().run("dead-letters", "discard", "t:0:7", "--yes").exits(2).err())
        .contains("--consumer");
    db.ctl().run("dead-letters", "discard", "t:0:7", "--consumer", "billing", "--yes").exits(0);

    assertThat(db.texts("SELECT consumer FROM inbox_parked")).containsExactly("shipping");
  }

  @Test
  void should_fail_for_an_unknown_id_and_still_discard_the_others() throws Exception {
    db.installSchema();
    db.run(
        "INSERT INTO inbox_parked SELECT 'billing', 't', 0, 7, NULL, NULL, 'unreadable', NULL, 0");

    assertThat(db.ctl().run("dead-letters", "retry", "t:0:8", "--yes").exits(1).err())
        .contains("not a dead letter: t:0:8.");
    assertThat(db.ctl().run("dead-letters", "discard", "t:0:7", "t:0:8", "--yes").exits(1).err())
        .contains("not a dead letter: t:0:8.");

    assertThat(db.texts("SELECT consumer FROM inbox_parked")).isEmpty();
  }
}
