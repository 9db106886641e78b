package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.connect.internal.cdc.DrivenCdcTask.range;
import static org.outboxconnect.connect.internal.cdc.SteadyWriter.OTHERS;

import java.sql.SQLException;
import java.util.Map;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A session fails, and its task goes on without repeating an event. */
@Tag("extended")
class FailedSessionIT {

  private static final int LAST_HELD = OTHERS + 500;

  @AutoClose private CdcDatabase database;

  @BeforeEach
  void create() throws SQLException {
    database = new CdcDatabase();
  }

  @Test
  void should_not_repeat_the_held_events_that_are_in_flight() throws Exception {
    Map<String, Object> offset = holdEvents();
    database.run(
        "SELECT outbox_release(array_agg(event_id)) FROM outbox_held WHERE state = 'parked'");

    try (DrivenCdcTask task = new DrivenCdcTask(exactlyOnce(), offset);
        SteadyWriter writer = new SteadyWriter(database)) {
      task.confirms = false; // Under exactly-once, a commit acknowledges every record.
      task.topics = record -> task.payloads.contains(LAST_HELD) ? null : record.topic();
      writer.pollUntil(task, () -> !task.held.isEmpty());
      database.disconnectRelay();

      assertThat(database.texts("SELECT payload FROM outbox JOIN outbox_held ON id = event_id"))
          .contains(Integer.toString(LAST_HELD));
      task.topics = SourceRecord::topic;
      task.held.forEach(task::acknowledge);
      task.confirms = true;
      writer.pollUntil(task, () -> task.count("sessions-opened-total") == 2);

      writer.assertStreamingResumes(database, task, 1);
      assertThat(task.payloads)
          .filteredOn(payload -> payload >= OTHERS)
          .isEqualTo(range(OTHERS, LAST_HELD));
      assertThat(database.texts("SELECT 1 FROM outbox_held")).isEmpty();
    }
  }

  /** The second task waits for a moment before it reads its offset. */
  @Test
  void should_log_an_unexpected_exception_and_open_a_new_session() throws Exception {
    try (WorkerLog log = new WorkerLog();
        SteadyWriter writer = new SteadyWriter(database);
        DrivenCdcTask task = new DrivenCdcTask(database.settings("task.index", "1"))) {
      task.offsetFailure.set(new IllegalStateException("a defect"));

      writer.assertStreamingResumes(database, task, 1);
      assertThat(log.text()).contains("Cannot relay the outbox", "IllegalStateException: a defect");
    }
  }

  /** Parks a large event, holds its successors behind it, and returns the stored offset. */
  private Map<String, Object> holdEvents() throws Exception {
    database.run(
        "SELECT outbox_write('order', 'h', 'E', to_jsonb(repeat('x', %d)))".formatted(OTHERS - 2),
        "SELECT outbox_write('order', 'h', 'E', to_jsonb(n)) FROM generate_series(%d, %d) AS n"
            .formatted(OTHERS + 1, LAST_HELD));
    Map<String, String> strict = exactlyOnce();
    strict.put("transforms.guard.payload.max.bytes", "4096");
    try (DrivenCdcTask task = new DrivenCdcTask(strict)) {
      task.pollUntil(() -> database.texts("SELECT 1 FROM outbox_held").size() == 501);
      assertThat(task.await(0)).isEmpty();
      return task.storedOffset;
    }
  }

  private Map<String, String> exactlyOnce() {
    return database.parking("exactly.once.support", "required");
  }
}
