package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.connect.internal.CheckedStruct;
import org.outboxconnect.connect.internal.cdc.change.ChangeInspector;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.stack.process.Wait;

/** The SMTs get what Debezium's plain path would give them, or nothing. */
@Tag("extended")
class ChangeContentIT {

  @Test
  void should_give_the_same_source_on_the_fast_path() throws Exception {
    try (CdcDatabase database = new CdcDatabase()) {
      database.run("SELECT outbox_create('public', 'second')");
      database.install("SET outbox.table_name = second");
      database.run("SELECT pg_create_logical_replication_slot('copy', 'pgoutput')");
      database.write("outbox_write", 1, 3);
      database.run(
          """
          SELECT outbox_append('order', 'a', 'Placed', '4'), pg_logical_emit_message(true, 'other', 'x'),
            second_write('order', 'a', 'Placed', '5'), outbox_write('order', 'a', 'Placed', '6')
          """);
      database.write("second_append", 7, 9);

      assertThat(sources(database, true)).hasSize(9).isEqualTo(sources(database, false));
    }
  }

  @Test
  void should_refuse_to_route_a_column_from_the_table_that_only_debezium_converts()
      throws Exception {
    try (CdcDatabase database = new CdcDatabase(14)) {
      database.run("ALTER TABLE outbox ADD amount numeric");
      database.dropSlots();
      database.write("outbox_write", 1, 1);
      database.install();
      try (DrivenCdcTask task =
          new DrivenCdcTask(
              database.settings(
                  "transforms.outbox.table.fields.additional.placement", "amount:header"))) {
        assertThatThrownBy(() -> task.await(1))
            .hasMessageContainingAll("[amount]", "remove the column from this key");
      }
      assertThat(database.pending()).containsExactly(1);
    }
  }

  /** Streams a second slot whole, and omits the field that only the fast path has. */
  private static List<String> sources(CdcDatabase database, boolean fast) throws Exception {
    Wait.require(
        "an idle slot",
        DrivenCdcTask.TIMEOUT,
        () -> !database.has("SELECT 1 FROM pg_replication_slots WHERE active"));
    try (DrivenCdcTask task =
        new DrivenCdcTask(
            database.settings("slot.name", "copy", CdcConfig.FAST_PATH, String.valueOf(fast)))) {
      task.confirms = false;
      task.await(9);
      List<Object> sources =
          task.events.stream()
              .map(event -> ChangeInspector.field(event.value(), "source"))
              .toList();
      assertThat(sources.stream().anyMatch(CheckedStruct.class::isInstance))
          .as("has copies")
          .isEqualTo(fast);
      return sources.stream()
          .map(source -> source.toString().replaceFirst(",ts_usec=\\d+", ""))
          .toList();
    }
  }
}
