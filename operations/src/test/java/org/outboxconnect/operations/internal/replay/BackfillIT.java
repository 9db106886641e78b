package org.outboxconnect.operations.internal.replay;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.Statement;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.testing.Manual;

/** Runs the manual's backfill, as it stands on the page. */
@Tag("extended")
class BackfillIT {

  @RegisterExtension final Installation shop = new Installation();

  @Test
  void should_write_the_current_state_once_when_rows_change_concurrently() throws Exception {
    String command = Manual.only("docs/operations/replay.md", "backfill");
    FutureTask<Void> backfill =
        new FutureTask<>(() -> {
          shop.run(command);
          return null;
        });
    shop.ctl().withoutConnect().withoutKafka().run("install", "--yes", "--relay=polling").exits(0);
    shop.run(
        "CREATE TABLE orders (id bigint PRIMARY KEY, version int)",
        "INSERT INTO orders SELECT generate_series(1, 1200), 1");

    try (Connection writer = shop.dataSource().getConnection();
        Statement sql = writer.createStatement()) {
      writer.setAutoCommit(false);
      sql.execute("UPDATE orders SET version = 2 WHERE id = 700");
      sql.execute("SELECT outbox_write('order', '700', 'OrderChanged', '{\"version\": 2}'::jsonb)");
      sql.execute("DELETE FROM orders WHERE id = 800");
      new Thread(backfill).start();
      shop.await(
          "SELECT true FROM pg_stat_activity WHERE datname = current_database() AND wait_event = 'transactionid'");
      assertThat(shop.texts("SELECT count(*) FROM outbox"))
          .as("the first batch")
          .containsExactly("500");
      writer.commit();
    }
    backfill.get(1, TimeUnit.MINUTES);

    assertThat(shop.texts("SELECT payload ->> 'version' FROM outbox WHERE aggregate_id = '700'"))
        .containsExactly("2", "2");
    assertThat(
            shop.texts(
                "SELECT payload FROM outbox WHERE event_type = 'OrderSnapshot' ORDER BY position"))
        .isEqualTo(shop.texts("SELECT to_jsonb(orders) FROM orders ORDER BY id"));
  }
}
