package org.outboxconnect.it.polling;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.it.cdc.TopicReader;
import org.outboxconnect.stack.process.Wait;

/** A real broker refuses a record for good, and a real worker tells the polling relay. */
@Tag("extended")
class RefusedByBrokerIT {

  private static final String TOPIC = "Order.events";
  private static final String LIMIT = "max.message.bytes";

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  @Test
  void should_park_the_aggregate_let_others_flow_and_send_it_when_released() throws Exception {
    PIPELINE.stack().broker().createTopic(TOPIC, 1, Map.of(LIMIT, "200000"));
    PIPELINE.run("GRANT outbox_poller TO " + CdcPipeline.RELAY);
    PIPELINE.create(PIPELINE.packagedConnector("outbox-polling.json").with("park.attempts", "3"));
    write("a", "to_jsonb(repeat('x', 300000))::text");
    Wait.require(
        "the event to be parked",
        CdcPipeline.GENEROUS,
        () ->
            PIPELINE
                .texts("SELECT state || ' ' || attempts FROM outbox_parked")
                .contains("parked 3"));
    write("a", "'2'");
    write("b", "'3'");

    try (TopicReader reader = PIPELINE.reader(TOPIC)) {
      assertThat(reader.await(1)).extracting(TopicReader::key).containsExactly("b");
      liftTheLimit();
      PIPELINE.run("SELECT outbox_release()");

      assertThat(reader.await(3))
          .allSatisfy(record -> assertThat(record.headers().headers("traceparent")).hasSize(1))
          .extracting(record -> TopicReader.key(record) + " " + record.value().length)
          .containsExactly("b 1", "a 300002", "a 1");
    }
  }

  private static void write(String aggregateId, String payloadSql) throws SQLException {
    PIPELINE.run(
        """
        SELECT outbox_append(ARRAY[NULL::uuid], '{Order}', '{%s}', '{Made}', ARRAY[%s],
          ARRAY['{"traceparent":"00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"}'])
        """
            .formatted(aggregateId, payloadSql));
  }

  private static void liftTheLimit() throws Exception {
    ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, TOPIC);
    AlterConfigOp lift = new AlterConfigOp(new ConfigEntry(LIMIT, ""), AlterConfigOp.OpType.DELETE);
    try (Admin admin =
        Admin.create(Map.of("bootstrap.servers", PIPELINE.stack().broker().bootstrapServers()))) {
      admin.incrementalAlterConfigs(Map.of(topic, List.of(lift))).all().get();
      Wait.require(
          "the broker to lift the limit",
          CdcPipeline.GENEROUS,
          () ->
              admin.describeConfigs(List.of(topic)).all().get().values().stream()
                  .noneMatch(config -> config.get(LIMIT).value().equals("200000")));
    }
  }
}
