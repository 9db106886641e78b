package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.util.HashSet;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Scans that start at a bookmark, or stop at a limit, overlook nothing. */
@Tag("ci")
class BookmarksIT {

  @Test
  void should_pass_no_waiting_row_of_a_polled_outbox_in_a_seeded_sequence() throws Exception {
    String write = Backlog.write("outbox_write", 1);
    try (TestDatabase database = TestDatabase.withOutbox(19);
        Connection first = database.connect();
        Connection second = database.connect()) {
      database.run("SELECT outbox_polling_register('outbox')");
      first.setAutoCommit(false);
      second.setAutoCommit(false);
      Random random = new Random(1);
      Set<String> starts = new HashSet<>();
      for (int step = 0; step < 300; step++) {
        Connection writer = random.nextBoolean() ? first : second;
        switch (random.nextInt(6)) {
          case 0 -> Sql.run(writer, write);
          case 1 -> writer.commit();
          case 2 -> database.run(write);
          case 3 ->
              database.run("UPDATE outbox SET published_at = now() WHERE published_at IS NULL");
          default -> database.run("SELECT outbox_polling_register('outbox')");
        }
        starts.addAll(database.texts("SELECT outbox_first_waiting('outbox')"));
        assertThat(
                database.texts(
                    "SELECT position FROM outbox WHERE published_at IS NULL AND position < (SELECT outbox_first_waiting('outbox'))"))
            .as("step " + step)
            .isEmpty();
      }
      assertThat(starts).hasSizeGreaterThan(10);
    }
  }

  @Test
  @Tag("extended")
  void should_mark_estimates_and_see_events_that_are_held_after_a_drain() throws Exception {
    String counts = "SELECT  round(parked_events, -4), parked_events_estimated FROM outbox_status";
    try (TestDatabase database = TestDatabase.withOutboxAndSlot(19)) {
      Backlog.PARKED.create(database, 20_000);
      assertThat(database.texts(counts)).containsExactly("20000|t");

      Backlog.PARKED.drain(database);
      CdcRelay.register(database.admin());
      CdcRelay.register(database.admin());
      assertThat(database.texts("SELECT outbox_first_held('outbox')")).containsExactly("infinity");
      Backlog.PARKED.create(database, 1);

      assertThat(database.texts("SELECT parked_events, parked_events_estimated FROM outbox_status"))
          .containsExactly("1|f");
    }
  }
}
