package org.outboxconnect.connect;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tasks beside each other, and one after the other. */
@Tag("extended")
class SeveralTasksIT {

  private static final int QUIET = 5;

  @AutoClose private final PollingDatabase database;

  SeveralTasksIT() throws SQLException {
    database = new PollingDatabase();
  }

  @Test
  void should_give_each_aggregate_to_one_task_only() throws Exception {
    try (DrivenTask first = new DrivenTask(database.settings(), 0, 2);
        DrivenTask second = new DrivenTask(database.settings(), 1, 2);
        DrivenTask other = new DrivenTask(database.settings())) {
      first.poll();
      second.poll();
      database.fill("outbox", 1000);
      List<SourceRecord> one = first.rest(QUIET);
      List<SourceRecord> two = second.rest(QUIET);
      assertThat(one.size() + two.size()).isEqualTo(1000);
      assertThat(DrivenTask.payloads(one)).doesNotContainAnyElementsOf(DrivenTask.payloads(two));
      assertThat(other.rest(QUIET)).isEmpty(); // all locks are taken
    }
  }

  @Test
  void should_hold_up_nobody_while_the_broker_does_not_answer() throws Exception {
    database.fill("outbox", 100);
    try (DrivenTask stuck = new DrivenTask(database.settings(), 0, 2);
        DrivenTask other = new DrivenTask(database.settings(), 1, 2)) {
      List<SourceRecord> unanswered = stuck.rest(QUIET);

      other.acknowledge(other.await(100 - unanswered.size()));
      other.rest(QUIET);

      assertThat(database.unpublished()).isNotEmpty().isEqualTo(DrivenTask.payloads(unanswered));
      assertThat(database.texts("SELECT id FROM outbox FOR UPDATE NOWAIT")).hasSize(100);
      assertThat(
              database.texts(
                  "SELECT state FROM pg_stat_activity WHERE application_name = 'outbox-polling' AND datname = current_database()"))
          .containsExactly("idle", "idle");
    }
  }

  @Test
  void should_take_over_when_the_old_task_has_ended_and_begin_with_what_it_left() throws Exception {
    database.write("a", "1");
    database.write("a", "2");
    try (DrivenTask next = new DrivenTask(database.settings())) {
      try (DrivenTask old = new DrivenTask(database.settings())) {
        List<SourceRecord> onTheirWay = old.await(2);
        database.write("a", "3");
        assertThat(next.rest(QUIET)).isEmpty();
        old.acknowledge(onTheirWay.subList(0, 1));
      }

      assertThat(DrivenTask.payloads(next.await(2))).containsExactly("2", "3");
    }
  }

  @Test
  void should_wait_until_the_task_with_another_topic_pattern_has_ended() throws Exception {
    Map<String, String> changed = new HashMap<>(database.settings());
    changed.put("topic.pattern", "new.${aggregate_type}");
    try (DrivenTask next = new DrivenTask(changed, 1, 2)) {
      try (DrivenTask old = new DrivenTask(database.settings(), 0, 2)) {
        old.poll();
        database.fill("outbox", 100);

        assertThat(next.poll()).isEmpty();
      }

      assertThat(next.await(1)).allMatch(record -> record.topic().startsWith("new."));
    }
  }
}
