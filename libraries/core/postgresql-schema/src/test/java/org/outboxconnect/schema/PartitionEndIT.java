package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.PGConnection;

/** A partition is kept while a transaction can still add a row to it. */
@Tag("ci")
@OldestInSoak
class PartitionEndIT extends DatabasePerTest {

  private DailyOutbox outbox;

  @BeforeEach
  void createOutbox() throws SQLException {
    outbox = DailyOutbox.create(database);
  }

  @Test
  void should_wait_for_a_transaction_that_began_before_the_end() throws Exception {

    try (Connection late = database.connect()) {
      late.setAutoCommit(false);
      Sql.run(late, "SELECT 1");
      endTodaysPartitionNow();

      assertThat(outbox.drop("{}"))
          .containsExactly(
              "Kept partition just_ended: process %d is in a transaction that began before the end."
                  .formatted(late.unwrap(PGConnection.class).getBackendPID()));

      Sql.run(late, "SELECT daily_append('Order', '42', 'OrderPlaced', '{}')");
      late.commit();
      assertThat(database.texts("SELECT tableoid::regclass FROM daily"))
          .containsExactly("just_ended");

      assertThat(outbox.drop("{}"))
          .singleElement()
          .asString()
          .contains("just_ended: it holds rows that are not known to be published");
    }
  }

  @Test
  void should_wait_for_a_prepared_transaction_that_has_rows_in_it() throws Exception {
    outbox.makeDay("2025-01-01");
    outbox.run(
        "BEGIN", DailyOutbox.insertAt("2025-01-01", true), "PREPARE TRANSACTION 'partitions'");
    try {
      assertThat(outbox.drop("{}"))
          .containsExactly(
              "Kept partition daily_p20250101: a prepared transaction has rows in it"
                  + " (see pg_prepared_xacts).");
    } finally {
      outbox.run("COMMIT PREPARED 'partitions'");
    }

    assertThat(outbox.drop("{}")).containsExactly("Dropped partition daily_p20250101.");
  }

  @Test
  void should_take_a_hidden_transaction_for_an_old_one() throws Exception {
    outbox.makeDay("2025-01-01");
    outbox.run(
        "CREATE ROLE partition_keeper",
        "GRANT ALL ON SCHEMA public TO partition_keeper",
        "GRANT ALL ON ALL ROUTINES IN SCHEMA public TO partition_keeper",
        "ALTER TABLE daily OWNER TO partition_keeper",
        "ALTER TABLE daily_p20250101 OWNER TO partition_keeper");
    try (Connection keeper = database.connectAs("partition_keeper");
        Connection other = database.connect()) {
      other.setAutoCommit(false);
      Sql.run(other, "SELECT 1");

      assertThat(DailyOutbox.messages(keeper, DailyOutbox.drop("{}", 1)))
          .singleElement()
          .asString()
          .matches(
              "Kept partition daily_p20250101: the transaction of process \\d+ is hidden and may have"
                  + " begun before the end \\(GRANT pg_read_all_stats TO partition_keeper\\)\\.");

      outbox.run("GRANT pg_read_all_stats TO partition_keeper");
      assertThat(DailyOutbox.messages(keeper, DailyOutbox.drop("{}", 1)))
          .containsExactly("Dropped partition daily_p20250101.");
    } finally {
      outbox.run("DROP OWNED BY partition_keeper", "DROP ROLE partition_keeper");
    }
  }

  @Test
  void should_not_trust_a_transaction_of_which_the_server_keeps_no_times() throws Exception {
    outbox.makeDay("2025-01-01");
    try (Connection untracked = database.connect()) {
      Sql.run(untracked, "SET track_activities = off");
      untracked.setAutoCommit(false);
      Sql.run(untracked, "SELECT 1");

      assertThat(outbox.drop("{}")).singleElement().asString().contains("is hidden");
    }
    assertThat(outbox.partitions()).hasSize(1);
  }

  /** Replaces the partition of today by one that ends now and one for the rest of the day. */
  private void endTodaysPartitionNow() throws SQLException {
    outbox.run(
        """
        DO $$
        DECLARE
          today record;
        BEGIN
          SELECT * INTO today FROM outbox_partitions('daily') WHERE starts <= now() AND ends > now();
          EXECUTE format('DROP TABLE %s', today.partition);
          EXECUTE format('CREATE TABLE just_ended PARTITION OF daily FOR VALUES FROM (%L) TO (%L)', today.starts, clock_timestamp());
          PERFORM outbox_create_partitions('daily');
        END $$\
        """);
  }
}
