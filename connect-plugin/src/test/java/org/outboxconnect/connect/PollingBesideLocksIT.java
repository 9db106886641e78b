package org.outboxconnect.connect;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("extended")
class PollingBesideLocksIT {

  private static final int EVENTS_PER_LOCK = 2;
  private static final int LIMIT_SECONDS = 5;

  private int written;

  @Test
  void should_deliver_while_any_table_but_the_outbox_is_locked() throws Exception {
    try (PollingDatabase database = new PollingDatabase();
        DrivenTask task = checkingAtEveryRead(database)) {
      // If an event is not flushed yet, the relay has to commit before it sends.
      database.run("SET synchronous_commit = off");
      List<String> tables = new ArrayList<>(database.texts(TableLock.OUR_TABLES));
      assertThat(tables.remove("outbox")).isTrue();
      assertThat(tables).contains("outbox_registry", "outbox_parked");
      deliver(database, task);
      List<String> session = sessionOf(database);
      List<String> obstacles = new ArrayList<>();

      for (String table : tables) {
        for (String mode : TableLock.MODES) {
          if (!deliversBeside(database, task, table, mode)) {
            obstacles.add(table + " " + mode);
          }
        }
      }

      assertThat(obstacles).isEmpty();
      assertThat(sessionOf(database)).hasSize(1).isEqualTo(session);
    }
  }

  @Test
  void should_register_again_after_a_skipped_round() throws Exception {
    try (PollingDatabase database = new PollingDatabase();
        DrivenTask task = checkingAtEveryRead(database);
        Connection maintenance = database.connect()) {
      deliver(database, task);
      PollingDatabase.run(
          maintenance,
          "BEGIN",
          "LOCK outbox_registry",
          "UPDATE outbox_registry SET relay = 'unknown'");
      deliver(database, task);
      PollingDatabase.run(maintenance, "COMMIT");

      deliver(database, task);

      assertThat(database.texts("SELECT relay FROM outbox_registry")).containsExactly("polling");
    }
  }

  private static DrivenTask checkingAtEveryRead(PollingDatabase database) {
    return new DrivenTask(
        new PollingOutboxTask(Duration.ZERO, Duration.ofMinutes(1)), database.settings(), 0, 1);
  }

  private static List<String> sessionOf(PollingDatabase database) throws Exception {
    return database.texts("SELECT DISTINCT pid FROM pg_locks WHERE locktype = 'advisory'");
  }

  /** The lock ends at the limit, so that a relay that waits for it is reported by name. */
  @SuppressWarnings("try") // the lock is only held
  private boolean deliversBeside(
      PollingDatabase database, DrivenTask task, String table, String mode) throws Exception {
    CompletableFuture<Void> delivery = new CompletableFuture<>();
    boolean wasInTime;
    try (TableLock lock = new TableLock(database.connect(), table, mode)) {
      new Thread(() -> deliverInto(delivery, database, task)).start();
      wasInTime =
          delivery
              .thenApply(done -> true)
              .completeOnTimeout(false, LIMIT_SECONDS, TimeUnit.SECONDS)
              .join();
    }
    delivery.join();
    return wasInTime;
  }

  private void deliverInto(
      CompletableFuture<Void> delivery, PollingDatabase database, DrivenTask task) {
    try {
      for (int event = 0; event < EVENTS_PER_LOCK; event++) {
        deliver(database, task);
      }
      delivery.complete(null);
    } catch (Exception | AssertionError e) {
      delivery.completeExceptionally(e);
    }
  }

  /** Returns when the event is marked, so that the next one finds nothing to mark. */
  private void deliver(PollingDatabase database, DrivenTask task) throws Exception {
    database.run(TableLock.INSERT.formatted(++written));
    List<SourceRecord> records = task.await(1);
    assertThat(DrivenTask.payloads(records)).containsExactly(Integer.toString(written));
    task.acknowledge(records);
    while (!database.unpublished().isEmpty()) {
      assertThat(task.poll()).isEmpty();
    }
  }
}
