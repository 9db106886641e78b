package org.outboxconnect.connect.internal.cdc.hold;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Struct;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.connect.internal.cdc.CdcDatabase;
import org.outboxconnect.connect.internal.cdc.DrivenCdcTask;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.postgres.PostgresCdcStore;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;

@Tag("ci")
class HeldColumnsIT {

  @Test
  void should_restore_every_value_and_schema_of_a_streamed_row() throws Exception {
    try (CdcDatabase database = new CdcDatabase()) {
      database.run(
          """
          ALTER TABLE outbox ADD note text, ADD absent text DEFAULT 'x', ADD urgent boolean, ADD rank smallint, ADD blob bytea,
            ADD amount numeric(8, 2), ADD day date, ADD seen timestamp, ADD tags text[], ADD ratio float8, ADD no_day date\
          """,
          "ALTER PUBLICATION outbox SET TABLE outbox, outbox_heartbeat",
          """
          INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload, note, absent, urgent, rank, blob, amount, day, seen, tags, ratio)
          VALUES (gen_random_uuid(), 'order', 'a', 'Placed', '1', E'"q"\\\\ \\n\\x01 é😀 {NULL}', NULL, true, -3, '\\x00ff', 12.50, '2026-01-02',
            '2026-01-02 03:04:05.678901', '{a,NULL}', 0.1)\
          """);
      Struct streamed;
      try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
        task.await(1);
        streamed = ((Struct) task.events.get(0).value()).getStruct("after");
      }

      Struct restored = storeAndRestore(new CdcConfig(database.settings()), streamed);

      assertThat(streamed.schema().field("tags")).isNotNull();
      for (Field field : streamed.schema().fields()) {
        assertThat(restored.schema().field(field.name()).schema().type())
            .isEqualTo(field.schema().type());
        assertThat(restored.schema().field(field.name()).schema().name())
            .isEqualTo(field.schema().name());
        assertThat(value(restored, field)).as(field.name()).isEqualTo(value(streamed, field));
      }
    }
  }

  private static Struct storeAndRestore(CdcConfig config, Struct row) throws Exception {
    try (CdcStore store = new PostgresCdcStore(config, null)) {
      HeldColumns columns = new HeldColumns(store.catalog(), config);
      HeldStore table = store.takeHeld("public", UUID.randomUUID().toString());
      table.append(
          List.of(
              new HeldStore.NewRow(
                  row.getString("id"),
                  "public.outbox",
                  1,
                  null,
                  0,
                  7,
                  "t",
                  Decision.QUEUE.reason(),
                  columns.of(row))));
      HeldStore.Row stored = table.page(0).get(0);
      return ((Struct)
              columns
                  .event(stored.schema(), stored.table(), stored.columns(), Position.NONE)
                  .value())
          .getStruct("after");
    }
  }

  private static Object value(Struct row, Field field) {
    Object value = row.getWithoutDefault(field.name());
    return value instanceof byte[] bytes ? ByteBuffer.wrap(bytes) : value;
  }
}
