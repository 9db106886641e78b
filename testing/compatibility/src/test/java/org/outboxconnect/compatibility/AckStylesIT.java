package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.JavaCommand;

/** A process dies between the commit of its listeners' effects and their acknowledgments. */
@Tag("extended")
class AckStylesIT {

  @AfterEach
  void clear() throws Exception {
    Servers.clear(); // a topic's offsets are deleted with it
  }

  @Test
  void should_repeat_only_the_record_that_is_never_acknowledged() throws Exception {
    crashAndContinue("current", 2);
  }

  /** That release kept the inbox row of every record. */
  @Test
  void should_repeat_nothing_after_a_crash_of_0_4_0() throws Exception {
    Release.V0_4_0.assumeBuilt();
    crashAndContinue(Release.V0_4_0.name(), 1);
  }

  @SuppressWarnings("try") // the listeners work in the background
  private static void crashAndContinue(String crashing, int effectsOfNever) throws Exception {
    PostgresServer server = Servers.postgres();
    server.createDatabase("consumer");
    Database database = new Database(server.dataSource("consumer"));
    database.execute("CREATE TABLE effects (style text)");
    List<String> expected = new ArrayList<>(AckStyles.ACKNOWLEDGING);
    expected.add(AckStyles.NEVER);
    Servers.broker().createTopic("sent", 1);
    sendOneTo(expected);

    try (ChildProcess process = start(server, crashing);
        Admin admin = Servers.kafkaAdmin()) {
      assertThat(process.awaitExit(UpgradeIT.TIMEOUT)).as(process.logTail(40)).isTrue();
      assertThat(process.exitCode()).as(process.logTail(40)).hasValue(AckStyles.HALTED);
      assertThat(database.column("TABLE effects")).containsExactlyInAnyOrderElementsOf(expected);
      assertThat(AckStyles.ACKNOWLEDGING).noneMatch(style -> isAcknowledged(admin, style));

      if (effectsOfNever == 2) {
        expected.add(AckStyles.NEVER);
      }
      try (AutoCloseable successor =
          new AckStylesAdapter().start(database.dataSource(), Servers.kafka(), () -> {})) {
        await()
            .atMost(UpgradeIT.TIMEOUT)
            .until(() ->
                AckStyles.ACKNOWLEDGING.stream().allMatch(style -> isAcknowledged(admin, style))
                    && database.column("TABLE effects").size() >= expected.size());
      }
    }

    assertThat(database.column("TABLE effects")).containsExactlyInAnyOrderElementsOf(expected);
  }

  private static void sendOneTo(List<String> topics) throws Exception {
    Map<String, Object> settings = Map.of("bootstrap.servers", Servers.kafka());
    try (var producer =
        new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      for (String topic : topics) {
        Servers.broker().createTopic(topic, 1);
        producer.send(new ProducerRecord<>(topic, "not a number")).get();
      }
    }
  }

  private static ChildProcess start(PostgresServer server, String version) {
    String url =
        "%s?user=%s&password=%s"
            .formatted(server.jdbcUrl("consumer"), server.user(), server.password());
    return ChildProcess.start(
        "listeners",
        JavaCommand.of(System.getProperty("java.class.path"), AckStyles.class.getName())
            .option("-Doutbox.root=" + System.getProperty("outbox.root"))
            .option("-Doutbox.maven=" + System.getProperty("outbox.maven"))
            .arguments(url, Servers.kafka(), version),
        Map.of(),
        Servers.FOLDER.path(),
        Servers.FOLDER.log("listeners-" + version));
  }

  private static boolean isAcknowledged(Admin admin, String group) {
    return admin
        .listConsumerGroupOffsets(group)
        .partitionsToOffsetAndMetadata()
        .toCompletionStage()
        .toCompletableFuture()
        .join()
        .values()
        .stream()
        .anyMatch(committed -> committed != null && committed.offset() == 1);
  }
}
