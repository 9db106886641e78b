package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.connect.internal.cdc.DrivenCdcTask.range;

import java.sql.SQLException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A program inserts and deletes its rows in one transaction, as users of Debezium do, and also
 * calls {@code outbox_write} for the same aggregate.
 */
@Tag("extended")
class DeletedRowsIT {

  private static final String INSERT_AND_DELETE =
      "INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload) VALUES (md5('%1$d')::uuid, 'order', 'a', 'Placed', '%1$d'); DELETE FROM outbox WHERE id = md5('%1$d')::uuid;";
  private static final String WRITE = "SELECT outbox_write('order', 'a', 'Placed', '%d');";

  @AutoClose private CdcDatabase database;

  private int written;

  @BeforeEach
  void create() throws SQLException {
    database = new CdcDatabase();
  }

  @Test
  void should_lose_and_reorder_nothing_through_a_lost_slot() throws Exception {
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      database.awaitStreaming(task);
      writeOrders();
      task.await(written);
      database.dropSlots();
      writeOrders();
      assertThat(database.has("SELECT 1 FROM pg_replication_slots WHERE active")).isFalse();
      database.awaitStreaming(task);
      writeOrders();

      assertDeliversAll(task, 1);
    }
  }

  @Test
  void should_lose_and_reorder_nothing_through_a_backlog() throws Exception {
    writeOrders();
    database.write("outbox_write", written + 1, written + 21_000);
    written += 21_000;
    writeOrders();

    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      task.pollUntil(() -> !task.payloads.isEmpty());
      writeOrders();

      assertDeliversAll(task, 1);
    }
  }

  @Test
  void should_lose_and_reorder_nothing_through_a_takeover() throws Exception {
    try (DrivenCdcTask second = new DrivenCdcTask(database.settings("task.index", "1"))) {
      try (DrivenCdcTask first = new DrivenCdcTask(database.settings("task.index", "0"))) {
        database.awaitStreaming(first);
        writeOrders();
        assertDeliversAll(first, 1);
        second.pollUntil(() ->
            database.has(
                "SELECT 1 FROM pg_stat_activity WHERE application_name = 'outbox-standby 1 outbox'"));
        writeOrders();
      }
      writeOrders();

      assertDeliversAll(second, written / 3 + 1);
    }
  }

  /** Uses both ways in transactions of their own, and then together in one. */
  private void writeOrders() throws SQLException {
    for (int i = 0; i < 5; i++) {
      database.run(INSERT_AND_DELETE.formatted(++written), WRITE.formatted(++written));
      database.run(
          INSERT_AND_DELETE.formatted(++written)
              + WRITE.formatted(++written)
              + INSERT_AND_DELETE.formatted(++written));
    }
  }

  private void assertDeliversAll(DrivenCdcTask task, int first) throws Exception {
    task.pollUntil(() -> task.payloads.contains(written) && !database.has("SELECT 1 FROM outbox"));
    assertThat(task.await(0)).isEqualTo(range(first, written));
    assertThat(database.status("possible_gap")).isNull();
  }
}
