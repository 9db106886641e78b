package org.outboxconnect.operations.internal.install;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.operations.internal.UserDatabase.command;

import java.io.OutputStream;
import java.sql.SQLException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.operations.internal.UserDatabase;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.testing.RequiredTool;

/** Vacuum does not truncate the tables that empty themselves. */
@Tag("extended")
@RequiredTool("pg_dump")
class StandbyDumpIT {

  @AutoClose private final WorkFolder folder = WorkFolder.create();

  @Test
  void should_let_a_standby_finish_its_dump_and_print_how_to_return_the_space() throws Exception {
    try (PostgresServer primary = UserDatabase.startServer(folder)) {
      primary.set("autovacuum", "off");
      UserDatabase shop = UserDatabase.create(primary, "shop").withOrders();
      shop.ctl().run("install", "--yes", "--schema=public").exits(0);
      shop.run(
          "INSERT INTO orders (note) SELECT md5(n::text) FROM generate_series(1, 50000) AS n",
          "SELECT count(outbox_write('o', 'a', 'E', to_jsonb(repeat('x', 1700)))) FROM generate_series(1, 20000)");
      assertThat(shop.texts("SELECT count(*) FROM outbox")).containsExactly("20000");
      shop.run("SET outbox.marking = on; DELETE FROM outbox"); // as the connector does when it has
      // caught up

      try (PostgresServer standby = primary.startStandby()) {
        standby.set("hot_standby_feedback", "on");
        standby.set("max_standby_streaming_delay", "100ms");

        assertThat(errorsOfDumpDuring("VACUUM", shop, standby)).isEmpty();

        String advice = shop.ctl().run("doctor").text();
        assertThat(
                errorsOfDumpDuring(
                    command(advice, "VACUUM (TRUNCATE) public.outbox"), shop, standby))
            .as("the fault is real")
            .isNotEmpty();
        assertThat(shop.texts("SELECT pg_relation_size('outbox')")).containsExactly("0");
        assertThat(shop.ctl().run("doctor").text()).doesNotContain("public.outbox takes");
      }
    }
  }

  /** The dump holds its locks until its output is read. */
  private static String errorsOfDumpDuring(String vacuum, UserDatabase shop, PostgresServer standby)
      throws Exception {
    UserDatabase copy = new UserDatabase(standby, shop.name());
    awaitReplay(shop, copy);
    Process dump = new ProcessBuilder("pg_dump", "--no-unlogged-table-data", copy.url()).start();
    copy.await(
        "SELECT true FROM pg_locks WHERE relation = 'outbox'::regclass AND mode = 'AccessShareLock'");
    shop.run(vacuum);
    awaitReplay(shop, copy);
    dump.getInputStream().transferTo(OutputStream.nullOutputStream());
    String errors = new String(dump.getErrorStream().readAllBytes(), UTF_8);
    assertThat(dump.waitFor() == 0).isEqualTo(errors.isEmpty());
    return errors;
  }

  private static void awaitReplay(UserDatabase shop, UserDatabase copy) throws SQLException {
    String end = shop.texts("SELECT pg_switch_wal()").get(0);
    copy.await("SELECT pg_last_wal_replay_lsn() >= '%s'".formatted(end));
  }
}
