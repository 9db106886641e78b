package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.stack.connect.ConnectRestException;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.process.Wait;

/**
 * Two services on one worker and one database, edited as the table of the README says; and what
 * happens when the second one leaves one of the keys as the packaged file has it.
 */
@Tag("extended")
class TwoServicesIT {

  private static final int EVENTS = 20;

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  @AfterEach
  void removeConnectors() {
    PIPELINE.rest().get("/connectors").forEach(name -> remove(name.asText()));
  }

  @Test
  void should_relay_each_outbox_to_its_own_topics_when_only_the_keys_of_the_readme_differ()
      throws Exception {
    List<Service> services =
        List.of(new Service(PIPELINE, "orders"), new Service(PIPELINE, "billing"));
    for (Service service : services) {
      service.createOutbox();
      PIPELINE.create(service.connector());
    }
    for (int n = 0; n < EVENTS; n++) {
      for (Service service : services) {
        service.write(service.name(), n);
      }
    }

    for (Service service : services) {
      assertThat(awaitValues(service.name(), EVENTS))
          .containsExactlyElementsOf(
              IntStream.range(0, EVENTS).mapToObj(Integer::toString).toList());
      assertThat(PIPELINE.rest().status(service.name()).running()).isTrue();
      PIPELINE.awaitEmpty(service.name() + "_outbox");
    }
  }

  /** So that the test above edits what the README lists, and nothing was left unread. */
  @Test
  void should_be_the_keys_that_name_something_of_the_outbox_when_the_table_is_read()
      throws IOException {
    assertThat(new Service(PIPELINE, "orders").keys())
        .containsOnlyKeys("name", "topic.prefix", "publication.name", "slot.name")
        .allSatisfy((key, value) -> assertThat(value).contains("orders"));
  }

  @Test
  void should_be_refused_when_the_second_service_has_the_name_of_the_first() throws Exception {
    Service service = beside("first");

    assertThatThrownBy(() -> PIPELINE.rest().create(service.connectorWithout("name")))
        .isInstanceOf(ConnectRestException.class)
        .hasMessageContainingAll("409", "outbox already exists");
  }

  @ParameterizedTest
  @ValueSource(strings = {"publication.name", "slot.name"})
  void should_be_refused_when_the_second_service_has_a_name_of_the_first(String key)
      throws Exception {
    Service service = new Service(PIPELINE, "other_" + key.substring(0, 4));
    service.createOutbox();

    assertThatThrownBy(() -> PIPELINE.rest().create(service.connectorWithout(key)))
        .isInstanceOf(ConnectRestException.class)
        .hasMessageContainingAll("400", "is registered for slot");
  }

  /** Debezium waits for the names of its metrics before it reads anything: a minute, twice. */
  @Test
  void should_deliver_while_it_waits_for_the_metrics_of_the_first_whose_prefix_it_has()
      throws Exception {
    String taken = "type=connector-metrics,context=snapshot,server=outbox' exists, retrying";
    Service service = beside("fifth");
    PIPELINE.awaitStreaming(); // it streams, so it has registered its metrics
    long before = logged(taken);
    PIPELINE.create(quick(service.connectorWithout("topic.prefix")));
    service.write("fifth", 1);

    awaitLogged(taken, before + 1);
    assertThat(PIPELINE.rest().status("fifth").running()).isTrue();
    assertThat(awaitValues("fifth", 1)).containsExactly("1");
    remove("outbox"); // and with it the metrics of this name

    awaitMoved("fifth");
    assertThat(topics())
        .contains("__debezium-heartbeat.outbox")
        .doesNotContain("__debezium-heartbeat.fifth");
  }

  /** A service whose outbox is there, beside the packaged connector as it is. */
  private static Service beside(String name) throws Exception {
    Service service = new Service(PIPELINE, name);
    service.createOutbox();
    PIPELINE.create(quick(PIPELINE.packagedConnector()));
    return service;
  }

  /** With more heartbeats, so that a slot moves soon. */
  private static ConnectorFile quick(ConnectorFile connector) {
    return connector.with("heartbeat.interval.ms", "500");
  }

  /** Waits until a slot has confirmed all that is written now. */
  private static void awaitMoved(String slot) throws Exception {
    String written = PIPELINE.texts("SELECT pg_current_wal_insert_lsn()").get(0);
    Wait.require(
        "slot [%s] to pass %s".formatted(slot, written),
        CdcPipeline.GENEROUS,
        () ->
            PIPELINE
                .watch(
                    "SELECT confirmed_flush_lsn > '%s' FROM pg_replication_slots WHERE slot_name = '%s'"
                        .formatted(written, slot))
                .equals(List.of("t")));
  }

  private static void awaitLogged(String text, long before) {
    Wait.require(
        "[%s] in the worker's log".formatted(text),
        CdcPipeline.GENEROUS,
        () -> logged(text) > before);
  }

  private static long logged(String text) throws IOException {
    return Files.readString(PIPELINE.stack().connect().worker(0).logFile())
        .lines()
        .filter(line -> line.contains(text))
        .count();
  }

  private static List<String> awaitValues(String aggregateType, int count) {
    try (TopicReader reader = PIPELINE.reader(aggregateType + ".events")) {
      return reader.await(count).stream().map(TopicReader::value).toList();
    }
  }

  private static Set<String> topics() throws Exception {
    try (Admin admin =
        Admin.create(
            Map.<String, Object>of(
                "bootstrap.servers", PIPELINE.stack().broker().bootstrapServers()))) {
      return admin.listTopics().names().get();
    }
  }

  /** With its offsets: they are those of another slot, or of another prefix. */
  private static void remove(String connector) {
    PIPELINE.rest().stop(connector);
    Wait.require(
        "the end of connector " + connector,
        CdcPipeline.GENEROUS,
        () -> {
          PIPELINE.rest().deleteOffsets(connector); // refused while a task runs
          return true;
        });
    PIPELINE.rest().delete(connector);
  }
}
