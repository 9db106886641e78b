package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.testing.RequiredTool;
import org.outboxconnect.testing.UpgradableCluster;

/** The major upgrade of docs/operations/upgrading.md, with a real pg_upgrade. */
@Tag("extended")
@RequiredTool({"psql", "postgres-17", "postgres-18"})
class PgUpgradeIT {

  @Test
  void should_keep_undelivered_transient_events_in_order() throws Exception {
    List<String> commands = Readme.commands("upgrading.md", "## PostgreSQL");
    try (UpgradableCluster cluster = UpgradableCluster.start(17)) {
      Shell shell = new Shell(cluster.environment());
      try (Connection before = cluster.connect()) {
        SchemaScripts.OUTBOX.apply(before);
        SchemaScripts.ADMIN.apply(before);
        CdcRelay.register(before);
        Event.numbered(before, "outbox_write", IntStream.range(0, 25).toArray());
        Event.numbered(before, "outbox_emit", IntStream.range(25, 50).toArray());
        Sql.run(before, "SELECT outbox_beat()");
        assertThat(Sql.texts(before, "SELECT id FROM outbox")).isEmpty();

        shell.bash(commands.get(0));
        Event.numbered(before, "outbox_append", 50);
      }

      cluster.upgradeTo(18);

      try (Connection after = cluster.connect()) {
        assertThat(after.getMetaData().getDatabaseMajorVersion()).isEqualTo(18);
        Event.numbered(after, "outbox_write", 51);
        shell.bash(commands.get(1));
        CdcRelay.register(after);
        Event.numbered(after, "outbox_write", 52);

        assertThat(
                Sql.texts(after, "SELECT fallback_rows, problem, possible_gap FROM outbox_status"))
            .containsExactly("52|null|null");
        assertThat(CdcRelay.publishFallbackRows(after))
            .isEqualTo(IntStream.range(0, 52).mapToObj(Integer::toString).toList());
        assertThat(DecodedInserts.next(after))
            .extracting(row -> row.get("payload"))
            .containsExactly("52");
      }
    }
  }
}
