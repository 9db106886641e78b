package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.CONNECTOR;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;

/** Before PostgreSQL 17 a standby has no copy of the slot. */
@Tag("extended")
class PromotedWithoutSlotIT {

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline(14);

  @Test
  void should_deliver_the_events_from_before_and_after_the_promotion() throws Exception {
    PIPELINE.createConnector();
    PostgresServer standby = PIPELINE.stack().postgres().startStandby();
    try (TopicReader reader = PIPELINE.reader("Order.events")) {
      OutboxEvent before = event("1");
      PIPELINE.write(List.of(before));
      reader.await(1);
      PIPELINE.awaitEmpty("outbox");
      PIPELINE.stopConnector();
      OutboxEvent waiting = event("2");
      PIPELINE.write(List.of(waiting));

      failOverTo(standby);
      assertThat(PIPELINE.texts(standby, "SELECT slot_name FROM pg_replication_slots")).isEmpty();
      OutboxEvent after = event("3");
      write(standby, after);
      connectTo(standby);

      assertThat(reader.await(3))
          .extracting(record -> TopicReader.header(record, "id"))
          .containsExactly(before.id().toString(), waiting.id().toString(), after.id().toString());
    }
  }

  private static void failOverTo(PostgresServer standby) throws SQLException {
    String written = PIPELINE.texts("SELECT pg_current_wal_lsn()").get(0);
    Wait.require(
        "the standby to follow",
        CdcPipeline.GENEROUS,
        () ->
            PIPELINE
                .texts(standby, "SELECT pg_last_wal_replay_lsn() >= '%s'".formatted(written))
                .contains("t"));
    PIPELINE.stack().postgres().kill();
    standby.promote();
  }

  private static void write(PostgresServer server, OutboxEvent event) throws SQLException {
    try (Connection service = PIPELINE.service(server)) {
      PIPELINE.writer().append(service, event);
      service.commit();
    }
  }

  private static void connectTo(PostgresServer standby) {
    PIPELINE
        .rest()
        .put(PIPELINE.packagedConnector().with("database.port", Integer.toString(standby.port())));
    PIPELINE.rest().resume(CONNECTOR);
    String healed =
        "SELECT 1 FROM pg_replication_slots WHERE active AND NOT EXISTS (SELECT FROM outbox)";
    Wait.require(
        "an empty outbox and a new slot",
        GENEROUS,
        () -> !PIPELINE.texts(standby, healed).isEmpty());
  }

  private static OutboxEvent event(String payload) {
    return OutboxEvent.of("Order", "one", "Happened", payload);
  }
}
