package org.outboxconnect.connect;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Whatever order transactions commit in: nothing is skipped, and aggregates keep their order. */
@Tag("ci")
class InterleavingIT {

  private static final int SUBJECTS = 10;

  private static PollingDatabase database;
  private static final List<Connection> SERVICES = new ArrayList<>();

  @BeforeAll
  static void connectServices() throws SQLException {
    database = new PollingDatabase();
    for (int i = 0; i < Interleaving.services(); i++) {
      Connection service = database.connect();
      service.setAutoCommit(false);
      PollingDatabase.run(service, "SET synchronous_commit = off");
      service.commit();
      SERVICES.add(service);
    }
  }

  @AfterAll
  static void dropDatabase() throws SQLException {
    for (Connection service : SERVICES) {
      service.close();
    }
    database.close();
  }

  @Test
  void should_relay_everything_in_order_in_100_interleavings() throws Exception {
    interleave(100, 0);
  }

  @Test
  @Tag("soak")
  void should_relay_everything_in_order_in_10000_interleavings() throws Exception {
    interleave(10_000, 1);
  }

  private static void interleave(int rounds, int start) throws Exception {
    int late = 0;
    for (int part = 0; part < SUBJECTS; part++) {
      try (Subject task = new Subject.Task(database, 1 + part)) {
        for (int round = 0; round < rounds / SUBJECTS; round++) {
          long seed = (start * SUBJECTS + part) * 1_000_000L + round;
          Interleaving interleaving = new Interleaving(SERVICES, task, seed);
          interleaving.run();
          assertThat(interleaving.missing()).as("missing with seed %d", seed).isEmpty();
          assertThat(interleaving.unmade()).as("unmade with seed %d", seed).isEmpty();
          assertThat(interleaving.swapped()).as("swapped with seed %d", seed).isEmpty();
          late += interleaving.lateCommits();
        }
      }
    }
    assertThat(late).isGreaterThan(rounds / 2);
  }

  /** The trap is real: a cursor that goes on from the last position loses what commits late. */
  @Test
  void should_find_the_losses_of_a_cursor() throws Exception {
    int lost = 0;
    database.run("TRUNCATE outbox"); // the cursor reads the table
    try (Subject cursor = new Subject.Cursor(database)) {
      cursor.poll();
      for (int seed = 0; seed < 20; seed++) {
        Interleaving interleaving = new Interleaving(SERVICES, cursor, seed);
        interleaving.run();
        lost += interleaving.missing().size();
      }
    }
    assertThat(lost).isPositive();
  }
}
