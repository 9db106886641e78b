package org.outboxconnect.operations.internal.install;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;

/** An installation that the roles script of an earlier release has divided between two owners. */
@Tag("extended")
class SplitOwnersIT {

  private static final String WRITE = "SELECT outbox_write('order', '1', 'Placed', '{}')";

  /** What that script did: it knew neither the installation's own roles nor the newer tables. */
  private static final String SPLIT =
      """
      DO $$ DECLARE object text; BEGIN
        FOR object IN
          SELECT 'ROUTINE ' || oid::regprocedure FROM pg_proc WHERE pronamespace = 'public'::regnamespace
          UNION ALL SELECT 'TABLE ' || oid::regclass FROM pg_class
          WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'v') AND relname NOT IN ('outbox_runs', 'outbox_unsettled')
        LOOP
          EXECUTE format('ALTER %s OWNER TO outbox_owner', object);
        END LOOP;
        GRANT EXECUTE ON FUNCTION outbox_write(text, text, text, jsonb, jsonb, uuid) TO outbox_writer;
      END $$
      """;

  private static final String OWNERS =
      """
      SELECT string_agg(owner::regrole::text, ', ') FROM (
        SELECT relowner FROM pg_class WHERE relnamespace = 'public'::regnamespace AND relname <> 'outbox_entry'
        UNION SELECT proowner FROM pg_proc WHERE pronamespace = 'public'::regnamespace) AS objects (owner)
      """;

  @Test
  void should_give_every_object_back_to_the_installations_own_role() throws Exception {
    try (WorkFolder folder = WorkFolder.create();
        PostgresServer server = PostgresServer.builder().start(folder);
        Connection connection = server.connect();
        Statement sql = connection.createStatement()) {
      Ctl ctl =
          Ctl.PLAIN.with(
              "OUTBOXCTL_URL",
              "postgres://%s:%s@%s:%d/postgres"
                  .formatted(server.user(), server.password(), server.host(), server.port()));
      sql.execute(
          "CREATE ROLE outbox_owner; CREATE ROLE outbox_writer; CREATE ROLE outbox_relay; CREATE SCHEMA other AUTHORIZATION outbox_owner");
      ctl.run("install", "--yes", "--schema=public").exits(0);
      sql.execute(SPLIT);
      sql.execute("CREATE TABLE outbox_entry ()"); // the user's, named like one of our functions
      assertThatThrownBy(() -> sql.execute("SELECT outbox_cdc_tidy('outbox', 1)"))
          .hasMessageContaining("permission denied");
      for (String command : List.of("recover", "status", "doctor")) {
        assertThat(ctl.run(command).exits(1).text())
            .contains("different owners", "outboxctl install");
      }
      assertThat(ctl.run("install", "--print-sql").exits(1).err()).contains("Further steps follow");

      assertThat(ctl.run("install", "--yes", "--test-event").exits(1).text())
          .contains("is installed", "No test event is written");

      sql.execute(WRITE);
      assertThat(text(sql, OWNERS)).isEqualTo("outbox_owner_postgres");
      assertThat(text(sql, "SELECT tableowner FROM pg_tables WHERE tablename = 'outbox_entry'"))
          .isEqualTo(server.user());
      assertThatThrownBy(() -> sql.execute("SET ROLE outbox_writer; " + WRITE))
          .hasMessageContaining("permission denied for function");
    }
  }

  private static String text(Statement sql, String query) throws SQLException {
    try (ResultSet row = sql.executeQuery(query)) {
      row.next();
      return row.getString(1);
    }
  }
}
