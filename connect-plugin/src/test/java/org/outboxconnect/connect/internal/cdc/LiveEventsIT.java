package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.connect.internal.cdc.DrivenCdcTask.range;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.stack.postgres.PostgresServer;

/** Where live events come from, and what their passes leave on the server. */
@Tag("extended")
class LiveEventsIT {

  private static final int EVENTS_PER_SECOND = 500;
  private static final int EVENTS = 3_200;

  @ParameterizedTest
  @ValueSource(ints = {4, 32})
  void should_pass_on_debeziums_own_record_for_most_events(int writers) throws Exception {
    try (CdcDatabase database = new CdcDatabase();
        DrivenCdcTask task = new DrivenCdcTask(database.defaults());
        ExecutorService threads = Executors.newCachedThreadPool()) {
      database.requireLiveStream(task);
      List<Future<Void>> writing =
          range(0, writers - 1).stream()
              .map(writer -> threads.submit(() -> write(database, writer, writers)))
              .toList();
      task.pollUntil(() -> task.payloads.size() >= EVENTS);
      for (Future<Void> writer : writing) {
        writer.get();
      }

      double streamed = 1 - (double) task.eventsFromTable() / EVENTS;
      System.out.printf("With %d writers, the stream supplied %.1f%%%n", writers, 100 * streamed);
      assertThat(streamed).isGreaterThanOrEqualTo(0.75);
      assertThat(
              task.payloads.stream().sorted(Comparator.comparingInt(n -> n / (EVENTS / writers))))
          .isEqualTo(range(0, EVENTS - 1));
    }
  }

  @Test
  void should_send_the_committed_content_of_a_row_that_was_updated() throws Exception {
    try (CdcDatabase database = new CdcDatabase();
        DrivenCdcTask task = new DrivenCdcTask(database.defaults())) {
      database.requireLiveStream(task);
      for (int payload : range(1, 8)) {
        database.run(
            "SELECT outbox_write('order', 'a', 'E', '0'); UPDATE outbox SET payload = '%d' WHERE payload = '0'"
                .formatted(payload));
        task.pollUntil(() -> task.payloads.size() >= payload);
      }

      assertThat(task.payloads).isEqualTo(range(1, 8));
    }
  }

  private static Void write(CdcDatabase database, int writer, int writers) throws SQLException {
    int count = EVENTS / writers;
    long meanPause = TimeUnit.SECONDS.toNanos(writers) / EVENTS_PER_SECOND;
    try (Connection connection = database.connect()) {
      for (int payload = writer * count; payload < (writer + 1) * count; payload++) {
        LockSupport.parkNanos(ThreadLocalRandom.current().nextLong(2 * meanPause));
        CdcDatabase.run(
            connection,
            "SELECT outbox_write('order', 'w%d', 'E', '%d')".formatted(writer, payload));
      }
    }
    return null;
  }

  @ParameterizedTest
  @ValueSource(ints = {14, 19})
  void should_leave_one_entry_in_pg_stat_statements_for_all_passes(int major) throws Exception {
    // The bare SELECT keeps a connection alive, and first runs after five seconds.
    String ofRelay =
        "FROM pg_stat_statements WHERE userid = 'relay'::regrole AND query <> 'SELECT'";
    try (CdcDatabase database =
        new CdcDatabase(
            "statements " + major,
            PostgresServer.builder()
                .major(major)
                .setting("shared_preload_libraries", "pg_stat_statements"))) {
      database.run("CREATE EXTENSION pg_stat_statements", "SELECT outbox_give_up_slots('outbox')");
      database.dropSlots();
      try (DrivenCdcTask task = new DrivenCdcTask(database.parking(), null, true)) {
        deliverOneByOne(database, task, 1, 20);
        List<String> earlier = database.texts("SELECT query " + ofRelay);
        deliverOneByOne(database, task, 21, 60);

        assertThat(task.eventsFromTable()).isEqualTo(60);
        assertThat(database.texts("SELECT query " + ofRelay))
            .containsExactlyInAnyOrderElementsOf(earlier);
        assertThat(
                database.texts(
                    "SELECT calls >= 60 " + ofRelay + " AND query LIKE '%AS first_place%'"))
            .containsExactly("t");
      }
    }
  }

  private static void deliverOneByOne(CdcDatabase database, DrivenCdcTask task, int first, int last)
      throws Exception {
    for (int payload : range(first, last)) {
      database.write("outbox_write", payload, payload);
      task.pollUntil(() -> task.payloads.contains(payload));
    }
  }
}
