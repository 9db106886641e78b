package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** From one set of shards to another while services go on; the test plays the relays. */
@Tag("extended")
class ChangeShardsIT {

  @ParameterizedTest(name = "{1} to {2} shards on PostgreSQL {0}")
  @CsvSource({"19, 2, 3", "15, 1, 2", "19, 3, 1"})
  void should_deliver_every_event_of_an_aggregate_in_order(int major, int old, int next)
      throws Exception {
    try (TestDatabase database = Shards.database(major, old);
        Connection service = database.connectAs("outbox_writer")) {
      Event.numbered(service, "outbox_write", 1);
      Event.numbered(service, "outbox_append", 2);
      database.run(
          "SELECT pg_drop_replication_slot(slot) FROM outbox_give_up_slots('outbox') AS slot");
      Event.numbered(service, "outbox_write", 3);
      database.run(Shards.create(next));
      Event.numbered(service, "outbox_write", 4);
      SchemaScripts.ADMIN.apply(database.admin());
      Event.numbered(service, "outbox_write", 5);

      List<String> delivered = new ArrayList<>();
      for (int shard = 0; shard < next; shard++) {
        String name = Shards.name(next, shard);
        delivered.addAll(CdcRelay.deliverFromTable(database.admin(), name, "outbox"));
      }

      assertThat(delivered).containsExactly("1", "2", "3", "4", "5");
      assertThat(Shards.payloads(database, next)).as("in the new slots").containsExactly("5");
      assertThat(database.texts("SELECT problem FROM outbox_status")).containsExactly("null");
    }
  }
}
