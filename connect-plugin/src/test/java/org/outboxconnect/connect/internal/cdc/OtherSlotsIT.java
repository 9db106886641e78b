package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.connect.internal.cdc.DrivenCdcTask.range;

import java.sql.SQLException;
import java.util.Map;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.smt.OutboxGuard;

/** A publication has outboxes that are registered with another slot. */
@Tag("extended")
class OtherSlotsIT {

  @AutoClose private CdcDatabase database;

  @BeforeEach
  void create() throws SQLException {
    database = new CdcDatabase();
  }

  @Test
  void should_deliver_through_a_second_slot_what_the_first_has_settled() throws Exception {
    database.run("SELECT pg_create_logical_replication_slot('second', 'pgoutput')");
    database.write("outbox_write", 1, 3);
    database.write("outbox_append", 4, 5);
    try (DrivenCdcTask first = new DrivenCdcTask(database.settings())) {
      database.awaitStreaming(first);
    }
    Map<String, String> settings =
        database.parking("slot.name", "second", "topic.prefix", "second");
    assertThat(CdcValidationIT.errors(settings)).isEmpty();

    try (DrivenCdcTask second = new DrivenCdcTask(settings)) {
      assertThat(second.await(5)).isEqualTo(range(1, 5));
      database.write("outbox_write", 6, 6);
      assertThat(second.await(6)).isEqualTo(range(1, 6));
    }
    assertThat(database.pending()).containsExactly(6);
  }

  @Test
  void should_fail_at_an_invalid_event_of_a_second_slot_instead_of_parking_it() throws Exception {
    database.run(
        "SELECT pg_create_logical_replication_slot('second', 'pgoutput')",
        "SELECT outbox_write('order', 'a', 'E', to_jsonb(repeat('x', 5000)))");

    try (DrivenCdcTask task = new DrivenCdcTask(database.parking("slot.name", "second"));
        OutboxGuard<SourceRecord> guard = new OutboxGuard<>()) {
      guard.configure(Map.of("on.violation", "park", "payload.max.bytes", "4096"));
      task.await(1);

      assertThatThrownBy(() -> guard.apply(task.events.getFirst()))
          .hasMessageContainingAll("record-size", "on.violation=quarantine");
    }
  }

  @Test
  void should_refuse_to_promise_exactly_once_for_a_second_slot() throws Exception {
    database.run("SELECT pg_create_logical_replication_slot('second', 'pgoutput')");

    assertThat(
            CdcValidationIT.errors(
                    database.settings("slot.name", "second", "exactly.once.support", "required"))
                .get("exactly.once.support"))
        .contains("repeat");
  }

  @Test
  void should_refuse_a_mixed_publication_and_keep_the_other_outboxs_events_in_the_slot()
      throws Exception {
    String inSlot =
        "SELECT 1 FROM pg_logical_slot_peek_binary_changes('outbox', NULL, NULL, 'proto_version', '1', 'publication_names', 'outbox') WHERE position('Foreign' IN data) > 0";
    database.run(
        "SELECT outbox_create('public', 'other', 'another', 'another')",
        "ALTER PUBLICATION outbox ADD TABLE other",
        "SELECT other_write('order', 'b', 'Foreign', '9')");
    database.write("outbox_write", 1, 3);
    assertThat(CdcValidationIT.errors(database.settings()).get("publication.name"))
        .contains("[public.other]", "not registered");

    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      assertThat(task.await(3)).isEqualTo(range(1, 3));
      task.pollUntil(() -> task.heartbeats > 5);
      assertThat(database.status("problem")).contains("[public.other]");
      assertThat(database.texts(inSlot)).hasSize(1);

      database.run("SELECT outbox_create('public', 'other', 'outbox', 'outbox')");
      database.install("SET outbox.table_name = other");
      assertThat(task.await(4)).containsExactly(1, 2, 3, 9);
      database.requireLiveStream(task);
    }
  }
}
