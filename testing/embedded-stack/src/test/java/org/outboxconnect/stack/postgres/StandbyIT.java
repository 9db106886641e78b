package org.outboxconnect.stack.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.StackException;
import org.outboxconnect.stack.process.WorkFolder;

@Tag("extended")
class StandbyIT {

  private static final Duration GENEROUS = Duration.ofSeconds(60);

  private final WorkFolder work = WorkFolder.create();

  @AfterEach
  void close() {
    work.close();
    assertThat(work.path()).doesNotExist();
  }

  @ParameterizedTest
  @Tag("soak")
  @ValueSource(ints = {14, 15, 16, 17, 18, 19})
  void should_follow_the_primary_and_take_writes_once_promoted_when_the_major_is(int major)
      throws SQLException {
    try (PostgresServer primary = PostgresServer.builder().major(major).start(work)) {
      execute(primary, "CREATE TABLE orders (id int)", "INSERT INTO orders VALUES (1)");
      PostgresServer standby = primary.startStandby();
      execute(primary, "INSERT INTO orders VALUES (2)");

      awaitReplayed(primary, standby);
      assertThat(ask(standby, "SELECT count(*) FROM orders")).isEqualTo("2");
      assertThatThrownBy(() -> execute(standby, "INSERT INTO orders VALUES (3)"))
          .isInstanceOf(SQLException.class)
          .hasMessageContaining("read-only");

      primary.kill();
      standby.promote();
      execute(standby, "INSERT INTO orders VALUES (4)");

      standby.kill();
      standby.start();
      assertThat(ask(standby, "SELECT count(*) FROM orders")).isEqualTo("3");
    }
  }

  @Test
  void should_end_standbys_too_when_the_primary_is_closed() throws SQLException {
    PostgresServer primary = PostgresServer.builder().start(work);
    PostgresServer standby = primary.startStandby();
    ProcessHandle process = ProcessHandle.of(standby.pid()).orElseThrow();

    primary.close();

    assertThat(process).matches(ChildProcess::hasEnded);
    assertThat(standby.isAlive()).isFalse();
  }

  @Test
  void should_say_what_is_needed_when_a_major_has_no_failover_slots() throws SQLException {
    try (PostgresServer primary = PostgresServer.builder().major(14).start(work)) {
      assertThatThrownBy(() -> primary.holdFailoverSlotsFor(primary))
          .isInstanceOf(StackException.class)
          .hasMessageContainingAll("PostgreSQL 14", "expected major 17");
    }
  }

  @Test
  void should_refuse_a_standby_when_the_primary_does_not_run() throws SQLException {
    try (PostgresServer primary = PostgresServer.builder().start(work)) {
      primary.kill();

      assertThatThrownBy(primary::startStandby)
          .isInstanceOf(StackException.class)
          .hasMessageContaining("[postgres-1] is not running");
    }
  }

  private static void awaitReplayed(PostgresServer primary, PostgresServer standby)
      throws SQLException {
    String position = ask(primary, "SELECT pg_current_wal_lsn()");
    await()
        .atMost(GENEROUS)
        .until(
            () -> ask(standby, "SELECT pg_last_wal_replay_lsn() >= '%s'".formatted(position)),
            "t"::equals);
  }

  private static String ask(PostgresServer server, String query) throws SQLException {
    try (Connection connection = server.connect();
        Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery(query)) {
      result.next();
      return result.getString(1);
    }
  }

  private static void execute(PostgresServer server, String... lines) throws SQLException {
    try (Connection connection = server.connect();
        Statement statement = connection.createStatement()) {
      for (String line : lines) {
        statement.execute(line);
      }
    }
  }
}
