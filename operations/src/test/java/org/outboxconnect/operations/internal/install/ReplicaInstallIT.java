package org.outboxconnect.operations.internal.install;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;

/** A new setup on a server that has PostgreSQL's default, {@code wal_level=replica}. */
@Tag("extended")
class ReplicaInstallIT {

  private final WorkFolder folder = WorkFolder.create();
  private PostgresServer server;

  @AfterEach
  void stop() {
    server.close();
    folder.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"--relay=cdc", "--one-table"})
  void should_create_the_slot_without_a_restart(String setup) throws SQLException {
    start(19, "CREATE ROLE service LOGIN");

    run("install", "--yes", "--writer=service", setup).exits(0);

    assertThat(run("doctor").text()).contains("slot-inactive").doesNotContain("wal-level");
  }

  @ParameterizedTest
  @ValueSource(strings = {"--relay=cdc", "--one-table"})
  void should_ask_for_a_restart_before_postgresql_19(String setup) throws SQLException {
    start(18, "CREATE ROLE service LOGIN");

    assertThat(run("install", "--yes", "--writer=service", setup).exits(1).text())
        .contains("wal_level = logical", "restart");
  }

  @Test
  void should_not_drop_a_publication_that_only_excludes_the_outbox() throws SQLException {
    start(19, "SELECT");
    run("install", "--yes", "--relay=polling").exits(0);
    execute("CREATE PUBLICATION outbox FOR ALL TABLES EXCEPT (TABLE outbox_connect.outbox)");

    run("uninstall", "--yes").exits(0);

    try (Connection admin = server.connect();
        Statement statement = admin.createStatement()) {
      assertThat(statement.executeQuery("SELECT FROM pg_publication").next()).isTrue();
    }
  }

  private void start(int major, String setup) throws SQLException {
    server = PostgresServer.builder().major(major).setting("wal_level", "replica").start(folder);
    execute(setup);
  }

  private void execute(String sql) throws SQLException {
    try (Connection admin = server.connect();
        Statement statement = admin.createStatement()) {
      statement.execute(sql);
    }
  }

  private Ctl.Result run(String... arguments) {
    String url =
        "--url=postgres://%s:%s@%s:%d/postgres"
            .formatted(server.user(), server.password(), server.host(), server.port());
    return Ctl.PLAIN.run(
        Stream.concat(Stream.of(arguments), Stream.of(url)).toArray(String[]::new));
  }
}
