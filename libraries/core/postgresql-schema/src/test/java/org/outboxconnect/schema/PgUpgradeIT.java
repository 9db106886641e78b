package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.testing.RequiredTool;
import org.outboxconnect.testing.UpgradableCluster;

/** A real pg_upgrade, before which the slot is dropped for good. */
@Tag("extended")
@RequiredTool({"postgres-17", "postgres-18"})
class PgUpgradeIT {

  @Test
  void should_keep_undelivered_transient_events_in_order() throws Exception {
    try (UpgradableCluster cluster = UpgradableCluster.start(17)) {
      try (Connection before = cluster.connect()) {
        SchemaScripts.OUTBOX.apply(before);
        SchemaScripts.ADMIN.apply(before);
        CdcRelay.register(before);
        Event.numbered(before, "outbox_write", IntStream.range(0, 25).toArray());
        Event.numbered(before, "outbox_write", IntStream.range(25, 50).toArray());
        Sql.run(before, "SELECT outbox_beat()");
        Sql.run(
            before,
            "SELECT pg_drop_replication_slot(slot) FROM outbox_give_up_slots('outbox') AS slot");
        Event.numbered(before, "outbox_append", 50);
      }

      cluster.upgradeTo(18);

      try (Connection after = cluster.connect()) {
        assertThat(after.getMetaData().getDatabaseMajorVersion()).isEqualTo(18);
        Event.numbered(after, "outbox_write", 51);
        SchemaScripts.ADMIN.apply(after);
        CdcRelay.register(after);
        Event.numbered(after, "outbox_write", 52);

        assertThat(Sql.texts(after, "SELECT pending_rows, problem FROM outbox_status"))
            .containsExactly("53|null");
        assertThat(CdcRelay.deliverFromTable(after))
            .isEqualTo(IntStream.range(0, 52).mapToObj(Integer::toString).toList());
        assertThat(DecodedInserts.next(after))
            .extracting(row -> row.get("payload"))
            .containsExactly("52");
      }
    }
  }
}
