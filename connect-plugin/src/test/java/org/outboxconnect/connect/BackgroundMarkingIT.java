package org.outboxconnect.connect;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.relay.internal.engine.Marker;
import org.outboxconnect.stack.process.Wait;

/** During a backlog, the task returns the next batch while it marks the previous ones. */
@Tag("extended")
class BackgroundMarkingIT {

  private static final int EVENTS = 3_000;
  private static final String BLOCKED_UPDATE =
      "FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'";

  @AutoClose private final PollingDatabase database;

  BackgroundMarkingIT() throws Exception {
    database = new PollingDatabase();
    database.fill("outbox", EVENTS);
  }

  @Test
  void should_send_each_event_once_and_stay_within_the_limit_of_unmarked_events() throws Exception {
    Map<String, String> settings = database.settings();
    settings.putAll(Map.of("batch.size", "500", "batches.in.flight", "1"));
    try (DrivenTask task = new DrivenTask(settings)) {
      for (int sent = 0; sent < EVENTS; ) {
        List<SourceRecord> batch = task.await(1);
        assertThat(DrivenTask.payloads(batch)).isEqualTo(payloads(sent + 1, sent + batch.size()));
        sent += batch.size();
        assertThat(database.unpublished().size() - (EVENTS - sent)).isLessThanOrEqualTo(500);
        task.acknowledge(batch);
      }
    }
    assertThat(database.unpublished()).isEmpty();
  }

  @Test
  void should_mark_in_its_own_session_if_the_second_connection_fails() throws Exception {
    try (DrivenTask task = new DrivenTask(database.settings());
        Connection blocker = database.connect()) {
      blocker.setAutoCommit(false);
      PollingDatabase.run(blocker, "SELECT FROM outbox WHERE position = 1 FOR UPDATE");
      List<SourceRecord> sent = new ArrayList<>(task.await(Marker.BACKGROUND_MIN_EVENTS));
      task.acknowledge(sent);
      int acknowledged = sent.size();

      sent.addAll(task.await(1));
      Wait.require(
          "the update to block",
          Duration.ofSeconds(30),
          () ->
              !database
                  .texts("SELECT pg_terminate_backend(pid, 30000) " + BLOCKED_UPDATE)
                  .isEmpty());
      blocker.rollback();

      sent.addAll(task.await(EVENTS - sent.size()));
      task.acknowledge(sent.subList(acknowledged, sent.size()));
      assertThat(task.rest(5)).isEmpty();
      assertThat(DrivenTask.payloads(sent)).isEqualTo(payloads(1, EVENTS));
    }
    assertThat(database.unpublished()).isEmpty();
  }

  private static List<String> payloads(int first, int last) {
    return IntStream.rangeClosed(first, last).mapToObj(Integer::toString).toList();
  }
}
