package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.connect.internal.cdc.DrivenCdcTask.range;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.connect.internal.cdc.change.ChangeInspector;

/** A worker has exactly-once turned on and is killed, and the connector does not say "required". */
@Tag("extended")
class ExactlyOnceIT {

  private static final int LARGE = 5_002;
  private static final String PENDING = "SELECT 1 FROM outbox WHERE published_at IS NULL";

  @AutoClose private CdcDatabase database;

  private final List<Integer> delivered = new ArrayList<>();
  private Map<String, Object> offset;

  @BeforeEach
  void create() throws SQLException {
    database = new CdcDatabase();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void should_repeat_nothing_of_a_backlog(boolean isSlotLost) throws Exception {
    if (isSlotLost) {
      database.dropSlots();
    }
    database.write("outbox_write", 1, 3_000);
    database.write("outbox_append", 3_001, 6_000);

    for (int count : List.of(1, 125, 1_167, 3_000)) {
      kill(start(), count);
    }

    assertDelivers(range(1, 6_000));
  }

  /** The task cannot see the producer's settings, as with the preset without overrides. */
  @Test
  void should_repeat_nothing_of_the_first_batch_without_the_interceptor() throws Exception {
    database.write("outbox_write", 1, 10);

    kill(new DrivenCdcTask(database.settings(), null, true), 5);

    assertDelivers(range(1, 10));
  }

  @Test
  void should_repeat_nothing_that_the_stream_has_supplied() throws Exception {
    DrivenCdcTask task = start();
    database.requireLiveStream(task);
    database.write("outbox_append", 1, 4);
    kill(task, 3);

    assertDelivers(range(1, 4));
  }

  @Test
  void should_repeat_nothing_of_a_release() throws Exception {
    database.run(
        "SELECT outbox_write('order', 'h', 'E', to_jsonb(repeat('x', %d)))".formatted(LARGE - 2),
        "SELECT outbox_write('order', 'h', 'E', to_jsonb(n)) FROM generate_series(1, 2500) AS n");
    try (DrivenCdcTask task =
        new DrivenCdcTask(
            database.parking("transforms.guard.payload.max.bytes", "4096"), null, true)) {
      assertThat(task.await(0)).isEmpty();
      offset = task.storedOffset;
    }
    assertThat(database.texts("SELECT 1 FROM outbox_held")).hasSize(2_501);
    database.run(
        "SELECT outbox_release(array_agg(event_id)) FROM outbox_held WHERE state = 'parked'");

    for (int count : List.of(1, 125, 1_167)) {
      kill(start(), count);
      assertThat(database.has("SELECT 1 FROM outbox_held")).isTrue();
    }

    assertDelivers(Stream.concat(Stream.of(LARGE), range(1, 2_500).stream()).toList());
    assertThat(database.has("SELECT 1 FROM outbox_held")).isFalse();
  }

  private DrivenCdcTask start() {
    return new DrivenCdcTask(database.parking(), offset, true);
  }

  private void kill(DrivenCdcTask task, int count) throws Exception {
    task.killAfter(count, database);
    delivered.addAll(task.payloads);
    offset = task.storedOffset;
    Object id =
        ChangeInspector.field(ChangeInspector.field(task.events.getLast().value(), "after"), "id");
    assertThat(database.has(PENDING + " AND id = '%s'".formatted(id)))
        .as("a delivered row is pending")
        .isTrue();
  }

  private void assertDelivers(List<Integer> all) throws Exception {
    try (DrivenCdcTask task = start()) {
      task.pollUntil(() -> !database.has(PENDING));
      delivered.addAll(task.await(0));
    }
    assertThat(delivered).isEqualTo(all);
    assertThat(database.status("possible_gap")).isNull();
  }
}
