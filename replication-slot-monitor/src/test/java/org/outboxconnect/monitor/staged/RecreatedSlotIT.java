package org.outboxconnect.monitor.staged;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.diagnosis.Scene.says;
import static org.outboxconnect.diagnosis.internal.rules.Severity.CRITICAL;

import java.sql.Connection;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.diagnosis.Consumer;
import org.outboxconnect.diagnosis.Consumer.Manner;
import org.outboxconnect.diagnosis.Sql;
import org.outboxconnect.diagnosis.internal.rules.SlotAssessment;
import org.outboxconnect.diagnosis.internal.rules.Thresholds;
import org.outboxconnect.diagnosis.internal.rules.Verdict;
import org.outboxconnect.monitor.Stage;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;

/** A slot that was dropped and made anew between two looks looks like the old one, only further. */
@Tag("extended")
class RecreatedSlotIT {

  private static final String SLOT = "outbox";
  private static final String MAKE = Sql.SLOT;
  private static final String STARTED = "SELECT pg_postmaster_start_time()";
  private static final String COUNTED = "SELECT total_txns FROM pg_stat_replication_slots";

  @ParameterizedTest
  @ValueSource(ints = {17, 19})
  void should_find_the_gap_but_none_after_a_reset_of_statistics(int major) throws Exception {
    try (WorkFolder work = WorkFolder.create();
        PostgresServer server = PostgresServer.builder().major(major).start(work)) {
      Sql.run(server, Sql.MONITOR, Sql.OUTBOX);
      Sql.run(server, MAKE);
      try (Stage stage = new Stage(server, Set.of(SLOT), Thresholds.DEFAULTS)) {
        consume(server);
        assertThat(stage.look(SLOT).judgement(Verdict.GAP)).isEmpty();

        Sql.run(server, "SELECT pg_stat_reset_replication_slot('outbox')");
        consumeLess(server);
        assertThat(stage.look(SLOT).judgement(Verdict.GAP)).isEmpty();

        consume(server);
        stage.look(SLOT);
        Sql.fill(server, 3);
        Sql.run(server, "SELECT pg_drop_replication_slot('outbox')", MAKE);
        assertThat(stage.look(SLOT)).matches(says(Verdict.GAP, CRITICAL));
      }
    }
  }

  /** What would else look like a slot that was made anew: the control looks for exactly that. */
  @ParameterizedTest
  @ValueSource(ints = {17, 19})
  void should_find_no_gap_after_a_crash_of_a_session(int major) throws Exception {
    try (WorkFolder work = WorkFolder.create();
        PostgresServer server = PostgresServer.builder().major(major).start(work)) {
      Sql.run(
          server, "CREATE ROLE monitor LOGIN PASSWORD 'monitor' IN ROLE pg_monitor", Sql.OUTBOX);
      Sql.run(server, MAKE);
      try (Stage stage = new Stage(server, Set.of(SLOT), Thresholds.DEFAULTS)) {
        consume(server);
        // The slot is on disk then; or what was confirmed would be decoded and counted once more.
        consumeUpTo(server, Sql.ask(server, "SELECT pg_current_wal_lsn()"));
        Sql.run(server, "SELECT pg_stat_reset()"); // or the counters of the table would tell
        SlotAssessment before = stage.look(SLOT);
        String head = Sql.ask(server, "SELECT pg_current_wal_lsn()");
        String started = Sql.ask(server, STARTED);

        crashSession(server);
        consumeUpTo(server, head);
        SlotAssessment after = stage.look(SLOT);
        assertThat(Sql.ask(server, STARTED)).as("no restart").isEqualTo(started);
        assertThat(Long.parseLong(Sql.ask(server, COUNTED))).as("counted anew").isLessThan(20);
        assertThat(after.sample().holds().restart())
            .as("moved on")
            .isGreaterThan(before.sample().holds().restart());
        assertThat(after.judgement(Verdict.GAP)).isEmpty();
      }
    }
  }

  private static void crashSession(PostgresServer server) throws Exception {
    try (Connection session = server.connect()) {
      long pid = Long.parseLong(Sql.ask(session, "SELECT pg_backend_pid()"));
      ProcessHandle.of(pid).orElseThrow().destroyForcibly();
      Wait.require("the crash", Duration.ofSeconds(60), () -> !session.isValid(1));
    }
    Wait.require(
        "recovery", Duration.ofSeconds(60), () -> Sql.ask(server, "SELECT true").equals("t"));
  }

  private static void consumeUpTo(PostgresServer server, String head) throws Exception {
    try (Consumer consumer = Consumer.of(server, Manner.CONFIRMS)) {
      Wait.require(
          "the slot to keep nothing from before",
          Duration.ofSeconds(60),
          () -> {
            Sql.run(server, "INSERT INTO outbox DEFAULT VALUES", "CHECKPOINT");
            return Sql.ask(
                    server, "SELECT restart_lsn > '%s' FROM pg_replication_slots".formatted(head))
                .equals("t");
          });
      consumer.leave(server);
    }
  }

  /** Hands some transactions out, and waits until they are counted. */
  private static void consume(PostgresServer server) throws Exception {
    try (Consumer consumer = Consumer.of(server, Manner.CONFIRMS)) {
      for (int event = 0; event < 20; event++) {
        Sql.run(server, "INSERT INTO outbox DEFAULT VALUES");
      }
      Wait.require(
          "transactions to be counted",
          Duration.ofSeconds(60),
          () -> Long.parseLong(Sql.ask(server, COUNTED)) >= 20);
      consumer.leave(server);
    }
  }

  private static void consumeLess(PostgresServer server) throws Exception {
    Sql.run(server, "INSERT INTO outbox DEFAULT VALUES");
    try (Consumer consumer = Consumer.of(server, Manner.CONFIRMS)) {
      Wait.require(
          "the reset", Duration.ofSeconds(60), () -> Long.parseLong(Sql.ask(server, COUNTED)) < 20);
      consumer.leave(server);
    }
  }
}
