package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.CONNECTOR;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.stack.process.Wait;

/**
 * The packaged connector, unchanged, loses and reorders no transient event when its slot or
 * publication fails. Nobody acts, except to repair a publication. {@link HealingIT} adds an open
 * transaction in another database, and {@link PromotedWithoutSlotIT} a standby at another address.
 */
@Tag("extended")
class DefaultSettingsIT {

  private static final int BACKLOG = 20_000;

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  private interface Incident {
    void strike(CountingWriters writers) throws Exception;
  }

  @BeforeAll
  static void start() {
    PIPELINE.createConnector();
  }

  @Test
  void should_deliver_the_waiting_events_when_a_standby_without_the_slot_takes_over()
      throws Exception {
    survive("Promoted", writers -> SlotFault.FAIL_OVER.cause(PIPELINE), "write");

    PIPELINE.awaitStatus("possible_gap ~ 'promoted'");
    PIPELINE.run("SELECT outbox_clear_gap()");
  }

  @Test
  void should_keep_the_order_when_the_slot_is_dropped_beside_retained_writers() throws Exception {
    survive("Dropped", writers -> SlotFault.DROP.cause(PIPELINE), "write", "append");

    assertThat(PIPELINE.possibleGap()).isEmpty();
  }

  @Test
  void should_deliver_from_the_table_until_a_changed_publication_is_repaired() throws Exception {
    survive(
        "Unpublished",
        writers -> {
          PIPELINE.run("ALTER PUBLICATION outbox DROP TABLE outbox");
          PIPELINE.awaitStatus("problem_code LIKE 'publication%'");
          SlotFault.awaitFurtherEvents(PIPELINE);
          writers.awaitSettled(GENEROUS);
          PIPELINE.createSlot();
        },
        "write");

    assertThat(PIPELINE.possibleGap()).isEmpty();
  }

  /** No other session ever sees the publication without inserts. */
  @Test
  void should_deliver_an_insert_that_postgresql_skips_before_its_successors() throws Exception {
    survive(
        "Skipped",
        writers ->
            PIPELINE.run(
                "BEGIN; ALTER PUBLICATION outbox SET (publish = ''); %s; ALTER PUBLICATION outbox SET (publish = 'insert'); COMMIT"
                    .formatted(writers.statement())),
        "write");

    assertThat(PIPELINE.possibleGap()).isEmpty();
  }

  /** The checkpoints would invalidate a new slot as soon as the drain exceeded the limit. */
  @Test
  void should_drain_a_backlog_that_is_larger_than_the_wal_limit() throws Exception {
    PIPELINE.stopConnector();
    PIPELINE.stack().postgres().set("max_slot_wal_keep_size", "16MB");
    try (TopicReader reader = PIPELINE.reader("Backlog.events")) {
      PIPELINE.run(
          "SELECT outbox_write('Backlog', 'a' || n %% 8, 'Counted', to_jsonb(n / 8), jsonb_build_object('filler', repeat('x', 1500))) FROM generate_series(0, %d) AS n"
              .formatted(BACKLOG - 1));
      awaitWithCheckpoints(
          "SELECT 1 FROM pg_replication_slots WHERE wal_status = 'lost'", "SELECT pg_switch_wal()");

      PIPELINE.rest().resume(CONNECTOR);
      awaitWithCheckpoints(
          "SELECT 1 WHERE NOT EXISTS (SELECT FROM outbox WHERE published_at IS NULL)", "SELECT 1");

      Map<String, Integer> counts = new HashMap<>();
      IntStream.range(0, 8).forEach(n -> counts.put("a" + n, BACKLOG / 8));
      Map<String, List<Integer>> expected = ShardLoad.expected(counts);
      assertThat(ShardLoad.firsts(reader.awaitFirsts(expected))).isEqualTo(expected);
      assertThat(reader.end()).isEqualTo(BACKLOG);
      PIPELINE.awaitStreaming();
      assertThat(PIPELINE.possibleGap()).isEmpty();
    } finally {
      PIPELINE.stack().postgres().set("max_slot_wal_keep_size", "-1");
      PIPELINE.rest().resume(CONNECTOR);
    }
  }

  private static void awaitWithCheckpoints(String query, String before) {
    Wait.require(
        query,
        GENEROUS,
        () -> {
          PIPELINE.run(before, "CHECKPOINT");
          return !PIPELINE.watch(query).isEmpty();
        });
  }

  private static void survive(String type, Incident incident, String... modes) throws Exception {
    try (CountingWriters writers = new CountingWriters(PIPELINE, type, modes);
        TopicReader reader = PIPELINE.reader(type + ".events")) {
      reader.await(10);
      writers.awaitStreaming(1);
      incident.strike(writers);
      SlotFault.awaitFurtherEvents(PIPELINE);
      writers.awaitSettled(GENEROUS);
      writers.awaitStreaming(1);
      writers.requireAllInOrder(reader);
    }
    PIPELINE.awaitStatus("problem IS NULL");
  }
}
