package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.connect.internal.cdc.DrivenCdcTask.range;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.connect.TableLock;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.postgres.PostgresCdcStore;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;
import org.outboxconnect.stack.process.Wait;

/** A lock that only periodic work needs delays no event, and ends no session. */
@Tag("extended")
@SuppressWarnings("try") // some locks are only held
class LockedTablesIT {

  /** Long enough for two rounds of periodic work. */
  private static final Duration LOCK_TIME = Duration.ofMillis(300);

  private static final Duration LIMIT = Duration.ofSeconds(5);
  private static final String CONFIRMED =
      "SELECT confirmed_flush_lsn - '0/0' FROM pg_replication_slots";

  private static final List<String> READ_BY_PASSES = List.of("outbox_held", "outbox_unsettled");

  private int written;

  @Test
  void should_deliver_while_a_table_is_locked_that_no_pass_reads() throws Exception {
    try (CdcDatabase database = new CdcDatabase();
        DrivenCdcTask task = start(database)) {
      List<String> tables = new ArrayList<>(database.texts(TableLock.OUR_TABLES));
      assertThat(tables.remove("outbox")).isTrue();
      List<String> awaited = new ArrayList<>();
      List<String> obstacles = new ArrayList<>();

      for (String table : tables) {
        for (String mode : READ_BY_PASSES.contains(table) ? List.of("SHARE") : TableLock.MODES) {
          try (TableLock lock = new TableLock(database.connect(), table, mode)) {
            long start = System.nanoTime();
            do {
              if (lock.isAwaited()) {
                awaited.add(table);
              }
              database.run(TableLock.INSERT.formatted(++written));
              task.pollUntil(() -> task.payloads.contains(written) || hasPassed(start, LIMIT));
            } while (!hasPassed(start, LOCK_TIME));
            if (hasPassed(start, LIMIT)) {
              obstacles.add(table + " " + mode);
            }
          }
          task.await(written);
        }
      }

      assertThat(obstacles).isEmpty();
      assertThat(awaited).isNotEmpty();
      assertThat(task.payloads).isEqualTo(range(1, written));
      assertThat(task.count("sessions-opened-total")).isOne();
      assertThat(database.status("possible_gap")).isNull();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"outbox_held", "outbox_unsettled"})
  void should_pause_while_a_table_is_locked_that_a_pass_reads(String table) throws Exception {
    try (CdcDatabase database = new CdcDatabase();
        DrivenCdcTask task = start(database)) {
      try (TableLock lock = new TableLock(database.connect(), table, "ACCESS EXCLUSIVE")) {
        database.run(TableLock.INSERT.formatted(++written));
        pollUntilAwaited(lock, task);
        assertThat(task.payloads).doesNotContain(written);
      }
      assertThat(task.await(written)).isEqualTo(range(1, written));
      assertThat(task.count("sessions-opened-total")).isOne();
    }
  }

  /** The check writes to the first table, and the start of a round to the second. */
  @ParameterizedTest
  @ValueSource(strings = {"outbox_slots", "outbox_heartbeat"})
  void should_not_confirm_the_slot_without_its_check_or_its_heartbeat(String table)
      throws Exception {
    try (CdcDatabase database = new CdcDatabase();
        DrivenCdcTask task = start(database)) {
      long unconfirmable;
      try (TableLock lock = new TableLock(database.connect(), table, "SHARE")) {
        pollUntilAwaited(lock, task);
        deliverFor(LOCK_TIME, database, task);
        unconfirmable = number(database, "SELECT pg_current_wal_insert_lsn() - '0/0'");
        deliverFor(Duration.ofSeconds(1), database, task);

        assertThat(number(database, CONFIRMED)).isLessThanOrEqualTo(unconfirmable);
      }

      task.pollUntil(() -> number(database, CONFIRMED) > unconfirmable);
      assertThat(task.count("sessions-opened-total")).isOne();
      assertThat(database.status("possible_gap")).isNull();
    }
  }

  @Test
  void should_skip_the_periodic_reads_of_held_events() throws Exception {
    try (CdcDatabase database = new CdcDatabase();
        CdcStore store = new PostgresCdcStore(new CdcConfig(database.settings()), null)) {
      store.register();
      HeldStore held = store.held("public");
      database.run("INSERT INTO outbox_held_slots (slot_name) VALUES ('outbox')");
      long known = held.operatorChanges(-1).orElseThrow().count();
      database.run("UPDATE outbox_held_slots SET operator_changes = operator_changes + 1");

      try (TableLock lock = new TableLock(database.connect(), "outbox_held", "ACCESS EXCLUSIVE")) {
        assertThat(held.operatorChanges(known)).isEmpty();
      }

      assertThat(held.operatorChanges(known)).isPresent();
    }
  }

  /** The task has delivered an event, so it knows the definitions of its tables. */
  private DrivenCdcTask start(CdcDatabase database) throws Exception {
    DrivenCdcTask task = new DrivenCdcTask(database.settings("heartbeat.interval.ms", "100"));
    database.run(TableLock.INSERT.formatted(++written));
    task.await(written);
    database.requireLiveStream(task);
    return task;
  }

  /**
   * Watches the lock from another thread. A poll shares its connection with the check that waits
   * for the lock, so it can return only after the wait, and a look between two polls can miss them
   * all.
   */
  private static void pollUntilAwaited(TableLock lock, DrivenCdcTask task) throws Exception {
    CompletableFuture<Void> awaited =
        CompletableFuture.runAsync(
            () -> Wait.require("a wait for the lock", DrivenCdcTask.TIMEOUT, lock::isAwaited));
    task.pollUntil(awaited::isDone);
    awaited.join();
  }

  private void deliverFor(Duration time, CdcDatabase database, DrivenCdcTask task)
      throws Exception {
    long start = System.nanoTime();
    do {
      database.run(TableLock.INSERT.formatted(++written));
      task.pollUntil(() -> task.payloads.contains(written));
    } while (!hasPassed(start, time));
  }

  private static boolean hasPassed(long startNanos, Duration time) {
    return System.nanoTime() - startNanos > time.toNanos();
  }

  private static long number(CdcDatabase database, String query) throws Exception {
    return Long.parseLong(database.texts(query).get(0));
  }
}
