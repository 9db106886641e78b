package org.outboxconnect.connect;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.PGConnection;

/** A relay that commits wake. */
@Tag("ci")
class WakeUpIT {

  private static final int QUIET = 5;

  @AutoClose private final PollingDatabase database;

  WakeUpIT() throws SQLException {
    database = new PollingDatabase();
  }

  @Test
  void should_wake_up_at_the_commit_and_not_before() throws Exception {
    Map<String, String> settings = database.settings();
    settings.put("notify.enabled", "true");
    settings.put("poll.interval.ms", "60000");
    settings.put("poll.max.interval.ms", "60000"); // longer than the test waits
    database.run("SELECT outbox_notify(true)");
    try (DrivenTask task = new DrivenTask(settings);
        Connection slow = database.connect()) {
      task.poll();
      slow.setAutoCommit(false);
      PollingDatabase.write(slow, "a", "1");
      assertThat(task.rest(QUIET)).isEmpty();

      slow.commit();

      assertThat(DrivenTask.payloads(task.await(1))).containsExactly("1");
    }
  }

  /** As long as the driver waits for silence, busy writers keep the relay from its work. */
  @Test
  void should_not_wait_for_further_notifications() throws SQLException {
    try (Connection ours = new DatabaseSettings(new PollingConfig(database.settings())).open(true);
        Connection plain = database.connect()) {
      assertThat(everAnswersBeforeItsTimeout(ours)).isTrue();
      assertThat(everAnswersBeforeItsTimeout(plain)).as("the control").isFalse();
    }
  }

  /** A busy machine makes no time-out shorter, and not each of so many answers longer. */
  private static boolean everAnswersBeforeItsTimeout(Connection connection) throws SQLException {
    PollingDatabase.run(connection, "LISTEN own");
    for (int i = 0; i < 200; i++) {
      PollingDatabase.run(connection, "NOTIFY own");
      long begin = System.nanoTime();
      assertThat(connection.unwrap(PGConnection.class).getNotifications(10_000)).hasSize(1);
      if (System.nanoTime() - begin < TimeUnit.MILLISECONDS.toNanos(1)) {
        return true;
      }
    }
    return false;
  }
}
