package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.process.Wait;

/** An exactly-once worker does not report the records of a poll if an SMT drops all of them. */
@Tag("extended")
class FilteredRecordsIT {

  /** More than the CDC relay keeps in flight. */
  private static final int ROWS = 1_100;

  @RegisterExtension
  static final CdcPipeline PIPELINE =
      new CdcPipeline(stack -> stack.workerSetting("exactly.once.source.support", "enabled"));

  @Test
  void should_reconnect_when_the_last_events_and_all_heartbeats_are_filtered() throws Exception {
    new TopicFaults(PIPELINE);
    PIPELINE.create(filtering(PIPELINE.packagedConnector("outbox-cdc-exactly-once.json")));
    try (TopicReader kept = PIPELINE.reader("Kept.events")) {
      write("Kept", "before", 1);
      kept.awaitKey("before");
      write("Skipped", "last", 1);
      String written = PIPELINE.texts("SELECT now()").get(0);
      PIPELINE.awaitStatus("now() - relay_delay > '%s'".formatted(written));

      assertThat(
              PIPELINE.texts(
                  "SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE usename = '%s'"
                      .formatted(CdcPipeline.RELAY)))
          .contains("t");
      write("Kept", "after", 1);

      assertThat(kept.awaitKey("after"))
          .extracting(TopicReader::key)
          .containsExactly("before", "after");
    }
  }

  @Test
  void should_get_past_rows_of_the_table_that_are_all_filtered() throws Exception {
    new TopicFaults(PIPELINE).removeRelays();
    write("Skipped", "waiting", ROWS);
    write("Later", "waiting", 1);
    write("Skipped", "waiting", 1);
    assertThat(PIPELINE.texts("SELECT 1 FROM outbox")).hasSize(ROWS + 2);
    PIPELINE.createSlot();

    PIPELINE.create(filtering(PIPELINE.packagedConnector("outbox-cdc-exactly-once.json")));

    try (TopicReader later = PIPELINE.reader("Later.events")) {
      later.await(1);
    }
    PIPELINE.awaitEmpty("outbox");
  }

  @Test
  void should_park_a_polled_event_that_is_filtered() throws Exception {
    TopicFaults faults = new TopicFaults(PIPELINE);
    faults.append("Skipped", "a", 1, 1, 10);

    PIPELINE.create(filtering(faults.polling()));

    Wait.require(
        "the event to be parked",
        CdcPipeline.GENEROUS,
        () -> PIPELINE.watch("SELECT state FROM outbox_parked").equals(List.of("parked")));
  }

  private static ConnectorFile filtering(ConnectorFile connector) {
    return appending(appending(connector, "transforms", "filter"), "predicates", "unwanted")
        .with("transforms.filter.type", "org.apache.kafka.connect.transforms.Filter")
        .with("transforms.filter.predicate", "unwanted")
        .with(
            "predicates.unwanted.type",
            "org.apache.kafka.connect.transforms.predicates.TopicNameMatches")
        .with("predicates.unwanted.pattern", "Skipped.*|__debezium-heartbeat.*");
  }

  private static ConnectorFile appending(ConnectorFile connector, String key, String alias) {
    return connector.with(
        key, connector.keys().contains(key) ? connector.value(key) + "," + alias : alias);
  }

  private static void write(String type, String key, int count) throws SQLException {
    PIPELINE.write(
        IntStream.range(0, count).mapToObj(n -> OutboxEvent.of(type, key, "Made", "{}")).toList());
  }
}
