package org.outboxconnect.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.testing.RequiredTool;

/** Every run starts a whole stack, so each test covers as many options as it can. */
@Tag("extended")
@RequiredTool("bash")
class DemoIT {

  @TempDir private Path folder;

  @Test
  void should_deliver_transient_events() throws Exception {
    assertThat(assertGoodRun(0, "--no-kill").count("outage_ms")).isZero();
  }

  @Test
  void should_deliver_when_the_oldest_worker_is_killed() throws Exception {
    RunDemo run = assertGoodRun(0, "--connect-version", "3.7");

    assertTakeover(run);
    assertThat(run.err()).contains("outbox_write(");
  }

  @Test
  void should_deliver_from_one_table_when_the_worker_is_killed() throws Exception {
    RunDemo run = assertGoodRun(0, DemoIT::assertOnlyOneTableSetup, "--one-table");

    assertRestart(run);
  }

  @Test
  @Tag("soak")
  void should_deliver_and_keep_retained_events_in_one_table() throws Exception {
    assertGoodRun(1000, DemoIT::assertOnlyOneTableSetup, "--one-table", "--mode", "retained");
  }

  private static void assertOnlyOneTableSetup(Connection connection) throws SQLException {
    // Objects that PostgreSQL itself creates have OIDs below 16384.
    String objects =
        """
        SELECT 'table ' || relname FROM pg_class WHERE oid >= 16384 AND relkind IN ('r', 'p')
        UNION ALL SELECT 'publication ' || pubname FROM pg_publication
        UNION ALL SELECT 'function ' || proname FROM pg_proc WHERE oid >= 16384
        UNION ALL SELECT 'trigger ' || tgname FROM pg_trigger
        UNION ALL SELECT 'group ' || rolname FROM pg_roles WHERE oid >= 16384 AND NOT rolcanlogin\
        """;
    List<String> found = new ArrayList<>();
    try (Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(objects)) {
      while (rows.next()) {
        found.add(rows.getString(1));
      }
    }
    assertThat(found)
        .containsExactlyInAnyOrder(
            "table outbox",
            "table inbox",
            "publication outbox",
            "table orders",
            "table written",
            "table shipments");
  }

  @Test
  @Tag("soak")
  void should_deliver_and_keep_retained_events_when_the_relay_polls() throws Exception {
    assertRestart(assertGoodRun(1000, "--relay", "polling"));
  }

  @Test
  @Tag("soak")
  void should_deliver_when_the_embedded_relay_is_killed() throws Exception {
    assertThat(assertGoodRun(1000, "--relay", "embedded").count("outage_ms")).isPositive();
  }

  @ParameterizedTest
  @Tag("soak")
  @CsvSource({
    "3.7, polling", "3.9, cdc", "3.9, polling", "4.0, cdc", "4.0, polling", "4.1, cdc",
    "4.1, polling", "4.2, cdc", "4.2, polling", "4.3, cdc", "4.3, polling", "4.4, cdc"
  })
  void should_deliver_with_both_relays_on_every_worker(String connectVersion, String relay)
      throws Exception {
    int retained = relay.equals("polling") ? 1000 : 0;
    RunDemo run = assertGoodRun(retained, "--connect-version", connectVersion, "--relay", relay);

    if (relay.equals("cdc")) {
      assertTakeover(run);
    } else {
      assertRestart(run);
    }
  }

  /** Connect itself needs ten seconds to notice the kill. */
  private static void assertTakeover(RunDemo run) {
    assertThat(run.count("outage_ms")).isBetween(1L, 9_999L);
    assertThat(run.err())
        .contains("the standby task took over %d ms".formatted(run.count("outage_ms")));
  }

  /** No worker restarts within a second: a smaller figure would come from the killed one. */
  private static void assertRestart(RunDemo run) {
    assertThat(run.count("outage_ms")).isGreaterThan(1000);
    assertThat(run.err()).contains("the restarted relay took over");
  }

  /** The store contract runs the connector on MySQL and MariaDB only. */
  @ParameterizedTest
  @ValueSource(strings = "sqlite")
  void should_deliver_from_another_store_when_the_worker_is_killed(String store) throws Exception {
    assertDeliveredFrom(store, "polling");
  }

  @ParameterizedTest
  @Tag("soak")
  @RequiredTool({"mysqld", "mariadbd"})
  @CsvSource({
    "mysql, embedded",
    "mariadb, embedded",
    "h2, embedded",
    "sqlite, embedded",
    "mysql, polling",
    "h2, polling"
  })
  void should_deliver_from_every_store(String store, String relay) throws Exception {
    assertDeliveredFrom(store, relay);
  }

  private static void assertDeliveredFrom(String store, String relay) throws Exception {
    RunDemo run =
        RunDemo.with(DemoParts.sound(), "--events", "1000", "--store", store, "--relay", relay);

    assertThat(run.exitCode()).as(run.err()).isEqualTo(ExitCode.GOOD);
    assertThat(run.count("applied")).isEqualTo(1000);
    assertThat(run.count("outage_ms")).as("a JVM has restarted").isGreaterThan(200);
  }

  private RunDemo assertGoodRun(int outboxRows, String... options) throws Exception {
    return assertGoodRun(outboxRows, connection -> {}, options);
  }

  /** Runs the demo, executes the commands that --keep-running prints, and checks the database. */
  private RunDemo assertGoodRun(
      int outboxRows, ThrowingConsumer<Connection> databaseCheck, String... options)
      throws Exception {
    RunningDemo demo = new RunningDemo("--events 1000 --rate 1000 " + String.join(" ", options));
    RunDemo run;
    try {
      List<String> commands = demo.awaitCommands();
      assertThat(commands).hasSize(2);
      String written = execute(commands.get(0)).strip();
      String read = execute(commands.get(1));
      assertThat(read)
          .startsWith("order.events key=42 value={\"total\": 7}")
          .contains("eventType: OrderPlaced");
      if (outboxRows == 0) { // outbox_append returns the position instead of the ID
        assertThat(read).contains("id: " + written);
      }
      try (Connection connection = demo.connect()) {
        databaseCheck.accept(connection);
      }
    } finally {
      run = demo.stop();
    }

    assertThat(run.exitCode()).as(run.err()).isEqualTo(ExitCode.GOOD);
    assertThat(run.out())
        .matches(
            "RESULT written=1000 delivered=1000 applied=1000 lost=0 duplicates_applied=0"
                + " out_of_order=0 outbox_rows="
                + outboxRows
                + " redelivered=\\d+ outage_ms=\\d+ p50_ms=\\d+\\.\\d p99_ms=\\d+\\.\\d\\R");
    assertThat(run.err()).containsPattern("\\(200 events at \\d+ events/s\\)");
    return run;
  }

  private String execute(String command) throws Exception {
    Path output = folder.resolve("output");
    Process shell =
        new ProcessBuilder("bash", "-c", command)
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    boolean exited = shell.waitFor(90, TimeUnit.SECONDS);
    shell.destroyForcibly();
    String printed = Files.readString(output);
    assertThat(exited).as(printed).isTrue();
    assertThat(shell.exitValue()).as(printed).isZero();
    return printed;
  }
}
