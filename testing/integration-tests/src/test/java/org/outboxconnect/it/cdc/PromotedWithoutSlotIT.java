package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;

/** Before PostgreSQL 17 a standby has no copy of the slot. */
@Tag("extended")
class PromotedWithoutSlotIT {

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline(14);

  @Test
  void should_deliver_events_that_were_written_after_the_promotion() throws Exception {
    PIPELINE.createConnector();
    PostgresServer standby = PIPELINE.stack().postgres().startStandby();
    try (TopicReader reader = PIPELINE.reader("Order.events")) {
      OutboxEvent before = event("1");
      PIPELINE.write(List.of(before));
      reader.await(1);
      failOverTo(standby);
      assertThat(PIPELINE.texts(standby, "SELECT slot_name FROM pg_replication_slots")).isEmpty();

      List<OutboxEvent> kept = List.of(event("2"), event("3"));
      for (OutboxEvent event : kept) {
        write(standby, event);
      }
      assertThat(PIPELINE.texts(standby, "SELECT id FROM outbox ORDER BY position"))
          .containsExactly(kept.get(0).id().toString(), kept.get(1).id().toString());

      recoverOn(standby);
      assertThat(reader.await(3))
          .extracting(record -> TopicReader.header(record, "id"))
          .containsExactly(
              before.id().toString(), kept.get(0).id().toString(), kept.get(1).id().toString());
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

  private static void recoverOn(PostgresServer standby) throws SQLException {
    try (Connection superuser = PIPELINE.superuser(standby)) {
      SchemaScripts.ADMIN.apply(superuser);
    }
    PIPELINE
        .rest()
        .put(PIPELINE.packagedConnector().with("database.port", Integer.toString(standby.port())));
    Wait.require(
        "the fallback rows to be published",
        CdcPipeline.GENEROUS,
        () -> PIPELINE.texts(standby, "SELECT id FROM outbox").isEmpty());
  }

  private static OutboxEvent event(String payload) {
    return OutboxEvent.of("Order", "one", "Happened", payload);
  }
}
