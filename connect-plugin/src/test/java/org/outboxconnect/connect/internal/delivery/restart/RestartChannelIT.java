package org.outboxconnect.connect.internal.delivery.restart;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.connect.internal.delivery.restart.RestartRequest.Reason;
import org.outboxconnect.relay.internal.engine.Ticker;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;

@Tag("ci")
class RestartChannelIT {

  private static final Map<String, String> SETTINGS = Map.of("name", "any \"name\"");
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @Test
  void should_pass_on_only_the_requests_of_its_own_role_and_then_the_answer() throws Exception {
    AtomicInteger restarts = new AtomicInteger();
    StandingRestart restart = new StandingRestart("any", Ticker.SYSTEM, restarts::incrementAndGet);
    RestartRequest own = new RestartRequest(Reason.NEW_PRODUCER, 2, "t", Map.of("t", 4_096L));
    try (WorkFolder folder = WorkFolder.create();
        PostgresServer postgres = PostgresServer.builder().start(folder);
        Connection admin = postgres.connect();
        Statement statement = admin.createStatement();
        RestartChannel channel = new RestartChannel(SETTINGS, postgres::connect);
        RestartChannel ofOtherRole =
            new RestartChannel(
                SETTINGS,
                () -> DriverManager.getConnection(postgres.jdbcUrl(), "other", "secret"))) {
      statement.execute("CREATE ROLE other LOGIN PASSWORD 'secret'");
      channel.listen(restart);
      Wait.require("the listener", TIMEOUT, () -> hasRun(statement, "LISTEN%"));

      ofOtherRole.send(new RestartRequest(Reason.METRICS, 1, "t", Map.of()));
      Wait.require("the other request", TIMEOUT, () -> hasRun(statement, "%pg_notify%"));
      channel.send(own);

      Wait.require("a restart", TIMEOUT, () -> restarts.get() > 0);
      Map<String, String> ofTask = restart.settingsOfTasks(1);
      assertThat(ofTask).containsEntry(RestartRequest.KEY, own.text());
      assertThat(restart.isAnswered()).isFalse();

      channel.answer(ofTask, 0);

      Wait.require("the answer", TIMEOUT, restart::isAnswered);
      assertThat(restarts).hasValue(1);
    }
  }

  private static boolean hasRun(Statement statement, String pattern) throws SQLException {
    try (ResultSet rows =
        statement.executeQuery(
            "SELECT FROM pg_stat_activity WHERE state = 'idle' AND ltrim(query) LIKE '%s'"
                .formatted(pattern))) {
      return rows.next();
    }
  }
}
