package org.outboxconnect.diagnosis.internal.observe;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.diagnosis.Sql;
import org.outboxconnect.diagnosis.WatchedServer;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.Reading.Reason;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.stack.process.Wait;

/** One connection per server holds as well when the server's end of it hangs. */
@Tag("extended")
class HangingBackendIT {

  private static final LagSource NO_LAG = (confirmed, head, now) -> Optional.empty();
  private static final int ROUNDS = 3;

  @RegisterExtension static final WatchedServer WATCHED = WatchedServer.after(Sql.MONITOR);

  @Test
  void should_keep_to_one_session_when_its_backend_hangs_and_recover_when_it_goes_on()
      throws Exception {
    try (ServerPoller poller = poller(Duration.ofSeconds(3))) {
      assertThat(poller.poll(NO_LAG).value()).isPresent();
      String pid = ofOurs("min(pid)");
      signal("STOP", pid);
      try {
        assertThat(poller.poll(NO_LAG).whyUnknown()).contains(Reason.TIMED_OUT);
        for (int round = 0; round < ROUNDS; round++) {
          Reading<ServerSample> hanging = poller.poll(NO_LAG);
          assertThat(sessions()).isLessThanOrEqualTo(2);
          assertThat(hanging.whyUnknown()).contains(Reason.TIMED_OUT);
          assertThat(hanging.toString()).contains("backend [%s] of an earlier".formatted(pid));
          awaitSessions(1);
        }
      } finally {
        signal("CONT", pid);
      }
      awaitSessions(0);
      assertThat(poller.poll(NO_LAG).value()).isPresent();
      assertThat(sessions()).isOne();
    }
    awaitSessions(0);
  }

  /** The control: backends that hang pile up for one who only connects anew. */
  @Test
  void should_see_sessions_pile_up_when_nobody_looks_after_them() throws Exception {
    List<String> stopped = new ArrayList<>();
    try {
      for (int round = 0; round < ROUNDS; round++) {
        Session session = Login.to(WATCHED.access());
        String pid = Integer.toString(session.backend().pid());
        signal("STOP", pid);
        stopped.add(pid);
        session.connection().abort(Runnable::run);
      }
      assertThat(sessions()).isEqualTo(ROUNDS);
    } finally {
      for (String pid : stopped) {
        signal("CONT", pid);
      }
    }
    awaitSessions(0);
  }

  @Test
  void should_end_a_session_that_the_network_has_lost() throws SQLException {
    LostBackends lost = new LostBackends();
    try (Session orphan = Login.to(WATCHED.access());
        Session next = Login.to(WATCHED.access())) {
      lost.add(orphan.backend());
      lost.add(next.backend()); // as behind a pooler, which gives the same one again
      assertThat(lost.hanging(next)).isEmpty();
      assertThat(ofOurs("string_agg(pid::text, ',')"))
          .isEqualTo(Integer.toString(next.backend().pid()));
    }
    awaitSessions(0);
  }

  @Test
  void should_not_touch_another_one_with_that_pid() throws SQLException {
    LostBackends lost = new LostBackends();
    try (Session other = Login.to(WATCHED.access());
        Session next = Login.to(WATCHED.access())) {
      lost.add(new LostBackends.Backend(other.backend().pid(), "1.000000"));
      assertThat(lost.hanging(next)).isEmpty();
      assertThat(sessions()).isEqualTo(2);
    }
    awaitSessions(0);
  }

  @Test
  void should_tell_a_server_that_hangs_from_one_that_ended_the_session() throws Exception {
    try (ServerPoller poller = poller(ServerPoller.DEADLINE)) {
      assertThat(poller.poll(NO_LAG).value()).isPresent();
      String pid = ofOurs("min(pid)");
      signal("STOP", pid);
      try {
        Reading<ServerSample> hanging = poller.poll(NO_LAG);
        assertThat(hanging.whyUnknown()).contains(Reason.TIMED_OUT);
        assertThat(hanging.toString()).contains("timed out");
      } finally {
        signal("CONT", pid);
      }
    }
    awaitSessions(0);
  }

  private static ServerPoller poller(Duration deadline) {
    return new ServerPoller(
        WATCHED.access(), List.of(), InstantSource.system(), Duration.ZERO, deadline);
  }

  private static void signal(String name, String pid) throws IOException, InterruptedException {
    assertThat(new ProcessBuilder("kill", "-" + name, pid).inheritIO().start().waitFor()).isZero();
  }

  private static void awaitSessions(int count) {
    Wait.require(
        "%d sessions of the monitor".formatted(count),
        Duration.ofSeconds(30),
        () -> sessions() == count);
  }

  private static int sessions() throws SQLException {
    return Integer.parseInt(ofOurs("count(*)"));
  }

  private static String ofOurs(String expression) throws SQLException {
    return Sql.ask(
        WATCHED.server(),
        "SELECT %s FROM pg_stat_activity WHERE application_name = '%s'"
            .formatted(expression, Login.APPLICATION));
  }
}
