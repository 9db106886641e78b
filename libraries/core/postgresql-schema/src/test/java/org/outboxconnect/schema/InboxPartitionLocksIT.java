package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.schema.DailyInbox.idOf;
import static org.outboxconnect.schema.DailyInbox.receive;
import static org.outboxconnect.schema.DailyInbox.receiveNow;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Keeping up the days of an inbox never makes consumers wait for somebody else's transaction. */
@Tag("extended")
@OldestInSoak
class InboxPartitionLocksIT extends DatabasePerTest {

  private static final String RANDOM_ID = "gen_random_uuid()";
  private static final String TODAY =
      "overlay(inbox_first_id(clock_timestamp())::text PLACING '7' FROM 15)::uuid";
  private static final String BUSY = "No partition for 2025-03-30 yet: inbox_default is in use.";

  private DailyInbox inbox;

  @BeforeEach
  void createInbox() throws SQLException {
    inbox = DailyInbox.create(database);
  }

  @Test
  void should_prune_a_day_while_consumers_of_other_days_are_in_their_transactions()
      throws Exception {
    inbox.makeDays("2025-03-30", 0);
    database.run(receive("2025-03-30 12:00", "2025-03-30 13:00", 1));
    try (Connection consumer = database.connect();
        Connection another = database.connect();
        Connection pruner = database.connect()) {
      consumer.setAutoCommit(false);
      Sql.run(consumer, receiveNow(TODAY), receiveNow(RANDOM_ID));

      pruner.setAutoCommit(false);
      assertThat(Sql.texts(pruner, "SELECT inbox_prune('30 days')")).containsExactly("1");
      Sql.run(another, "SET lock_timeout = '50ms'"); // the pruner hasn't committed
      Sql.run(another, receiveNow(RANDOM_ID));
      Sql.run(consumer, receiveNow(RANDOM_ID));
      pruner.commit();
      consumer.commit();
    }
    assertThat(inbox.partitions()).containsExactly("inbox_p20250330"); // empty, and still there
  }

  @Test
  void should_leave_a_day_alone_while_somebody_uses_it() throws Exception {
    inbox.makeDays("2025-03-30", 1);
    database.run(receive("2025-03-30 12:00", "2025-03-30 13:00", 1));
    database.run(receive("2025-03-31 12:00", "2025-03-31 13:00", 1));
    try (Connection late = database.connect()) {
      late.setAutoCommit(false);
      Sql.run(late, receiveNow(idOf("2025-03-30 12:00", 2)));

      assertThat(
              DailyOutbox.messages(
                  database.admin(), "SELECT inbox_prune_until('2025-04-01 12:00+00')"))
          .containsExactly("Partition inbox_p20250330 is in use; a later run empties it.");
      late.commit();
    }
    assertThat(inbox.rows()).containsExactly("inbox_p20250330|2");
    assertThat(inbox.prune("2025-04-02")).containsExactly("1", "0", "0", "0");
    assertThat(inbox.rows()).as("the late one is young").containsExactly("inbox_p20250330|1");
  }

  @Test
  void should_keep_a_message_that_was_committed_while_the_lock_was_awaited() throws Exception {
    inbox.makeDays("2025-03-30", 0);
    database.run(receive("2025-03-30 12:00", "2025-03-30 13:00", 1));
    try (Connection late = database.connect();
        Connection pruner = database.connect()) {
      late.setAutoCommit(false);
      Sql.run(late, receiveNow(idOf("2025-03-30 12:00", 2)));
      // Longer than the function would wait, so that the commit comes in time on any machine.
      Sql.run(pruner, "ALTER FUNCTION inbox_empty_partition SET lock_timeout = '1min'");
      String prune = "SELECT inbox_prune_until('2025-03-31 12:00+00')";
      CompletableFuture<List<String>> pruned = Background.run(() -> Sql.texts(pruner, prune));
      Background.awaitLockWait(database, prune);
      late.commit();

      assertThat(pruned.get(1, TimeUnit.MINUTES)).containsExactly("(0,-infinity)");
    }
    assertThat(inbox.rows()).containsExactly("inbox_p20250330|2");
  }

  @Test
  void should_make_days_while_consumers_are_in_their_transactions() throws Exception {
    try (Connection consumer = database.connect()) {
      consumer.setAutoCommit(false);
      Sql.run(consumer, receiveNow(TODAY));

      inbox.makeDays("2025-03-30", 3);
      Sql.run(consumer, receiveNow(idOf("2025-03-30 12:00", 1)));
      consumer.commit();
    }
    assertThat(inbox.rows()).contains("inbox_p20250330|1");
  }

  @Test
  void should_try_again_later_when_the_default_partition_is_in_use() throws Exception {
    try (Connection consumer = database.connect()) {
      consumer.setAutoCommit(false);
      Sql.run(consumer, receiveNow(RANDOM_ID));
      assertThat(
              DailyOutbox.messages(
                  database.admin(), "SELECT inbox_create_partitions(0, '2025-03-30')"))
          .containsExactly(BUSY);
      consumer.commit();
    }
    inbox.makeDays("2025-03-30", 0);
    assertThat(inbox.partitions()).containsExactly("inbox_p20250330");
  }

  /** When the job has not run for long: ids go on to be recognised, in the default partition. */
  @Test
  void should_leave_days_in_the_default_partition_that_have_messages_there() throws Exception {
    database.run(receiveNow(idOf("2025-03-31 12:00", 1)));

    assertThat(
            DailyOutbox.messages(
                database.admin(), "SELECT inbox_create_partitions(2, '2025-03-30')"))
        .containsExactly(
            "No partition for 2025-03-31: inbox_default already holds messages of that day, which stay there.");

    assertThat(inbox.partitions()).containsExactly("inbox_p20250330", "inbox_p20250401");
    assertThat(database.texts(receiveNow(idOf("2025-03-31 12:00", 1)))).isEmpty();
    assertThat(database.texts(receiveNow(idOf("2025-03-31 12:00", 2)))).hasSize(1);
  }

  @Test
  void should_drop_empty_days_and_let_consumers_pass_while_a_long_transaction_uses_the_inbox()
      throws Exception {
    inbox.makeDays("2025-03-30", 1);
    database.run(receiveNow(idOf("2025-03-31 12:00", 1)));
    try (Connection old = database.connect();
        Connection consumer = database.connect();
        Connection job = database.connect()) {
      old.setAutoCommit(false);
      Sql.run(old, "SELECT count(*) FROM inbox");
      Background.await(
          database,
          "SELECT 1 FROM pg_stat_activity WHERE state = 'idle in transaction'"
              + " AND datname = current_database()"
              + " AND xact_start < clock_timestamp() - interval '1 second'");
      Sql.run(consumer, "SET lock_timeout = '50ms'");
      CompletableFuture<List<String>> dropping =
          Background.run(() -> DailyOutbox.messages(job, "CALL inbox_drop_partitions(2)"));
      while (!dropping.isDone()) {
        Sql.run(consumer, receiveNow(RANDOM_ID));
      }
      assertThat(dropping.get())
          .containsExactly(
              "Kept empty partition inbox_p20250330: a transaction that is older than a second uses the inbox.");
      old.commit();
    }
    assertThat(DailyOutbox.messages(database.admin(), "CALL inbox_drop_partitions()"))
        .containsExactly("Dropped partition inbox_p20250330.");
    assertThat(inbox.partitions()).containsExactly("inbox_p20250331");
    assertThat(database.texts(receiveNow(idOf("2025-03-30 12:00", 1)))).hasSize(1);
  }

  /** The control of the test above. */
  @Test
  void should_stop_all_consumers_when_a_day_is_dropped_by_a_plain_statement() throws Exception {
    inbox.makeDays("2025-03-30", 0);
    try (Connection old = database.connect();
        Connection consumer = database.connect();
        Connection plainly = database.connect()) {
      old.setAutoCommit(false);
      Sql.run(old, "SELECT count(*) FROM inbox");
      String plain = "DROP TABLE inbox_p20250330";
      CompletableFuture<Void> dropped =
          Background.run(() -> {
            Sql.run(plainly, plain);
            return null;
          });
      Background.awaitLockWait(database, plain);

      Sql.run(consumer, "SET lock_timeout = '500ms'");
      assertThatThrownBy(() -> Sql.run(consumer, receiveNow(TODAY)))
          .hasMessageContaining("lock timeout");
      old.commit();
      dropped.get(1, TimeUnit.MINUTES);
    }
  }

  /** Two copies of a consumer get the same message: the second waits for the first, as ever. */
  @Test
  void should_let_the_second_of_two_consumers_wait_for_the_first() throws Exception {
    String insert = receiveNow(idOf("2025-03-30 12:00", 1));
    inbox.makeDays("2025-03-30", 0);
    try (Connection first = database.connect();
        Connection second = database.connect()) {
      first.setAutoCommit(false);
      assertThat(Sql.texts(first, insert)).hasSize(1);
      CompletableFuture<List<String>> waiting = Background.run(() -> Sql.texts(second, insert));
      Background.awaitLockWait(database, insert);
      first.commit();

      assertThat(waiting.get(1, TimeUnit.MINUTES)).isEmpty();
    }
  }
}
