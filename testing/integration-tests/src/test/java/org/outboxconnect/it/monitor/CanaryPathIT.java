package org.outboxconnect.it.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.it.cdc.TopicReader;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.process.Wait;
import org.slf4j.Logger;

/** The canary's whole way: the monitor's connection, the WAL, the packaged connector, Kafka. */
@Tag("extended")
class CanaryPathIT {

  private static final String ARRIVED = "outbox_canary_arrived_seconds{";
  private static final String CONFIRMED = "outbox_canary_confirmed_seconds{";

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  @BeforeAll
  static void createRole() throws SQLException {
    PIPELINE.run("CREATE ROLE watcher LOGIN PASSWORD 'watcher' IN ROLE pg_monitor");
  }

  private static ConnectorFile connector() {
    return PIPELINE
        .debeziumConnector()
        .without("message.prefix.exclude.list")
        .with("message.prefix.include.list", "outbox-canary");
  }

  @Test
  void should_see_the_canary_arrive_and_leave_the_relay_alone_when_the_client_is_in_lib()
      throws Exception {
    PIPELINE.reconfigure(connector().with("binary.handling.mode", "base64"));
    try (MonitorProgram monitor = start(jarWithClient("with-lib"));
        TopicReader events = PIPELINE.reader("Order.events")) {
      await(monitor, ARRIVED);
      await(monitor, CONFIRMED);
      PIPELINE.write(List.of(OutboxEvent.of("Order", "o-1", "OrderPlaced", "{}")));

      assertThat(events.await(1)).hasSize(1);
      assertThat(PIPELINE.rest().status(CdcPipeline.CONNECTOR).failed()).isFalse();
    }
  }

  /** Nothing else is written, so only the connector's heartbeat can advance the slot. */
  @Test
  void should_be_confirmed_through_the_heartbeat_without_any_message() throws Exception {
    PIPELINE.reconfigure(PIPELINE.packagedConnector().with("heartbeat.interval.ms", "500"));
    PIPELINE.run("SELECT pg_create_logical_replication_slot('neighbour', 'pgoutput')");
    String started = PIPELINE.texts("SELECT now()").get(0);
    try (MonitorProgram monitor = start(jarIn("heartbeat"), "")) {
      await(monitor, CONFIRMED);
      Wait.require(
          "a confirmed heartbeat",
          CdcPipeline.GENEROUS,
          () ->
              !PIPELINE
                  .watch(
                      "SELECT 1 FROM sales.outbox_status WHERE now() - max_event_age > '%s'"
                          .formatted(started))
                  .isEmpty());

      assertThat(
              PIPELINE.texts(
                  "SELECT chr(get_byte(data, 0)) FROM pg_logical_slot_peek_binary_changes('neighbour',"
                      + " NULL, NULL, 'proto_version', '1', 'publication_names', 'outbox', 'messages', 'true')"))
          .contains("I")
          .doesNotContain("M");
    } finally {
      PIPELINE.run("SELECT pg_drop_replication_slot('neighbour')");
      PIPELINE.stopConnector();
      PIPELINE.run("SELECT outbox_set_relay('unknown')");
    }
  }

  /** The control: as bytes, the packaged converter writes the name of a buffer. */
  @Test
  @Tag("soak")
  void should_not_see_it_when_the_connector_hands_bytes_over() throws Exception {
    PIPELINE.reconfigure(connector());
    try (MonitorProgram monitor = start(jarWithClient("bytes"));
        TopicReader messages = PIPELINE.reader("outbox.message")) {
      messages.awaitText("ByteBuffer");
      await(monitor, CONFIRMED);

      assertThat(monitor.scrape()).doesNotContain(ARRIVED);
    }
  }

  @Test
  void should_do_the_rest_and_say_what_is_missing_when_there_is_no_client() throws Exception {
    PIPELINE.reconfigure(connector());
    try (MonitorProgram monitor = start(jarIn("without-lib"))) {
      await(monitor, CONFIRMED);

      assertThat(monitor.scrape()).doesNotContain(ARRIVED);
      assertThat(monitor.get("/api/v1/slots")).contains("kafka-clients is missing");
    }
  }

  private static Path jarWithClient(String folder) throws Exception {
    Path jar = jarIn(folder);
    Path lib = Files.createDirectories(jar.resolveSibling("lib"));
    for (Class<?> needed : List.of(KafkaConsumer.class, Logger.class)) {
      Path library = jarOf(needed);
      Files.copy(library, lib.resolve(library.getFileName()));
    }
    return jar;
  }

  private static Path jarIn(String folder) throws IOException {
    Path own = PIPELINE.stack().workFolder().folder(folder);
    return Files.copy(MonitorProgram.jar(), own.resolve("replication-slot-monitor.jar"));
  }

  private static Path jarOf(Class<?> type) throws URISyntaxException {
    return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
  }

  private static MonitorProgram start(Path jar) throws IOException {
    Path client =
        Files.writeString(
            jar.resolveSibling("consumer.properties"),
            "bootstrap.servers=%s%n".formatted(PIPELINE.stack().broker().bootstrapServers()));
    return start(
        jar,
        "prefix: outbox-canary, kafka: {properties-file: '%s', topic: outbox.message}"
            .formatted(client));
  }

  private static MonitorProgram start(Path jar, String canaryKeys) throws IOException {
    String settings =
        """
        poll-interval: 1s
        servers:
          - name: main
            url: %s
            user: watcher
            password: watcher
            slots:
              expected: [outbox]
            canary: {interval: 2s, slots: [outbox], %s}
        """
            .formatted(PIPELINE.stack().postgres().jdbcUrl("shop"), canaryKeys);
    return MonitorProgram.start(PIPELINE.stack().workFolder(), jar, settings);
  }

  private static void await(MonitorProgram monitor, String metric) {
    Wait.require(metric, CdcPipeline.GENEROUS, () -> monitor.scrape().contains(metric));
  }
}
