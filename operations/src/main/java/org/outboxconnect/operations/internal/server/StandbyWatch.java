package org.outboxconnect.operations.internal.server;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.outboxconnect.contract.internal.Queries;

/**
 * Warns the user when a commit of the running command is waiting for a synchronous standby.
 * PostgreSQL lets such a commit wait without a limit, and sends the client no message.
 */
public final class StandbyWatch implements AutoCloseable {

  private static final int INTERVAL_SECONDS = 2;

  /**
   * Finds this command's commits that wait for a synchronous standby, and the connected standbys.
   * It needs no privilege: a role sees the wait events of its own sessions, and the names of all
   * standbys.
   */
  private static final String WAIT =
      """
      SELECT current_setting('synchronous_standby_names'),
        (SELECT string_agg(concat_ws('/', pid, query_start), ',') FROM pg_stat_activity
         WHERE wait_event = 'SyncRep' AND datname = current_database() AND usename = session_user
           AND application_name = current_setting('application_name')),
        (SELECT string_agg(application_name, ', ' ORDER BY application_name) FROM pg_stat_replication
         WHERE pid NOT IN (SELECT active_pid FROM pg_replication_slots WHERE slot_type = 'logical' AND active))
      """;

  private record Wait(String standbys, String commits, String connected) {}

  private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
  private final PostgresDatabase database;
  private final Consumer<String> warnings;
  private String previousCommits = "";

  /**
   * Starts to watch. The first check runs after two seconds, so a command that ends sooner opens no
   * extra connection.
   */
  public StandbyWatch(PostgresDatabase database, Consumer<String> warnings) {
    this.database = database;
    this.warnings = warnings;
    var _ =
        thread.scheduleWithFixedDelay(
            this::check, INTERVAL_SECONDS, INTERVAL_SECONDS, TimeUnit.SECONDS);
  }

  private void check() {
    Wait wait;
    try {
      wait = read();
    } catch (SQLException unreadable) {
      // Ignore the failure. If the server is unreachable, the running command reports that itself.
      // It is also possible that the command works, and that only the extra connection for this
      // check has exceeded the role's connection limit.
      return;
    }
    if (wait.standbys.isEmpty()) {
      thread.shutdown();
    } else if (!wait.commits.isEmpty() && wait.commits.equals(previousCommits)) {
      warnings.accept(
          "A commit is waiting for the synchronous standby: synchronous_standby_names is [%s], and %s. [Hint: start or repair that standby, and this command continues; every other commit on the server waits too]"
              .formatted(
                  wait.standbys,
                  wait.connected.isEmpty()
                      ? "no standby is connected"
                      : "the connected standbys are [%s]".formatted(wait.connected)));
      thread.shutdown();
    }
    previousCommits = wait.commits;
  }

  private Wait read() throws SQLException {
    try (Connection connection = database.dataSource().getConnection()) {
      return Queries.one(
          connection,
          WAIT,
          row ->
              new Wait(
                  row.getString(1),
                  Objects.toString(row.getString(2), ""),
                  Objects.toString(row.getString(3), "")));
    }
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
