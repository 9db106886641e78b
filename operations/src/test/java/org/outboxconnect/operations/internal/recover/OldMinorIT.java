package org.outboxconnect.operations.internal.recover;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.Statement;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.testing.RequiredTool;

/** PostgreSQL 17.6 is below the minimum, and can crash when it decodes again after an error. */
@Tag("extended")
@RequiredTool("postgres-17.6")
class OldMinorIT {

  @Test
  void should_warn_for_cdc_and_keep_the_events_of_an_undecodable_slot() throws Exception {
    try (WorkFolder folder = WorkFolder.create();
        PostgresServer server = PostgresServer.builder().installed("17.6").start(folder);
        Connection connection = server.connect();
        Statement sql = connection.createStatement()) {
      String url =
          "postgres://%s:%s@%s:%d/%s"
              .formatted(
                  server.user(),
                  server.password(),
                  server.host(),
                  server.port(),
                  connection.getCatalog());
      Ctl ctl = Ctl.PLAIN.with("OUTBOXCTL_URL", url);
      assertThat(ctl.run("install", "--dry-run", "--relay=polling").exits(0).text())
          .doesNotContain("17.7");
      assertThat(ctl.run("install", "--yes", "--schema=public", "--name=billing").exits(0).err())
          .contains("17.6", "17.7");
      assertThat(ctl.run("doctor").exits(1).out()).contains("postgres-outdated", "17.7");
      sql.execute("SELECT outbox_write('order', 'a', 'Placed', '{}') FROM generate_series(1, 5)");
      sql.execute("DROP PUBLICATION billing");
      sql.execute("CREATE TABLE other AS SELECT 1 AS n");
      sql.execute("CREATE PUBLICATION billing FOR TABLE outbox WITH (publish = 'insert')");

      assertThat(ctl.run("doctor").exits(1).out()).contains("slot-inactive");

      assertThat(ctl.run("recover", "--yes").exits(0).text()).doesNotContain("may have been lost");

      // A crash would have closed this connection too.
      try (ResultSet row = sql.executeQuery("SELECT count(*) FROM outbox")) {
        row.next();
        assertThat(row.getInt(1)).isEqualTo(5);
      }
    }
  }
}
