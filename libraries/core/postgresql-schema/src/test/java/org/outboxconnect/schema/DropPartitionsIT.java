package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A partition goes when all its rows are published, and not before. */
@Tag("extended")
@OldestInSoak
class DropPartitionsIT extends DatabasePerTest {

  private static final String DROPPED = "Dropped partition daily_p20250101.";
  private static final String KEPT = "Kept partition daily_p20250101: ";
  private static final String UNPUBLISHED =
      "it holds rows that are not known to be published, the first at position ";

  private DailyOutbox outbox;

  @BeforeEach
  void createOutbox() throws SQLException {
    outbox = DailyOutbox.create(database);
    outbox.makeDay("2025-01-01");
  }

  @Test
  void should_keep_the_partition_when_one_row_is_not_known_to_be_published() throws Exception {
    outbox.insert("2025-01-01", true);
    outbox.insert("2025-01-01", false);
    outbox.insert("2025-01-01", true);

    assertThat(outbox.drop("{}")).containsExactly(KEPT + UNPUBLISHED + "2.");
    assertThat(outbox.partitions()).containsExactly("daily_p20250101");
    assertThat(database.texts("SELECT count(*) FROM daily")).containsExactly("3");

    outbox.markAllPublished();
    assertThat(outbox.drop("{}")).containsExactly(DROPPED);
    assertThat(outbox.partitions()).isEmpty();
  }

  @Test
  void should_keep_each_partition_until_its_own_time_has_come() throws Exception {
    outbox.run(
        "SELECT outbox_create_partitions('daily', 2, '2025-01-01')",
        "SET timezone = 'America/New_York'");
    String keepTwo =
        "CALL outbox_drop_partitions('daily', now() - timestamptz '2025-01-02 00:00:00Z', '{}')";

    assertThat(DailyOutbox.messages(database.admin(), keepTwo)).containsExactly(DROPPED);
    assertThat(outbox.partitions()).containsExactly("daily_p20250102", "daily_p20250103");
    assertThat(DailyOutbox.messages(database.admin(), keepTwo)).isEmpty();
  }

  @Test
  void should_never_drop_the_partitions_of_today_and_tomorrow() throws Exception {
    outbox.drop("{}");

    assertThat(database.texts("SELECT count(*) FROM outbox_partitions('daily')"))
        .containsExactly("2");
  }

  @Test
  void should_ignore_the_slots_that_a_scheduled_job_still_names() throws Exception {
    outbox.insert("2025-01-01", false);
    assertThat(
            database.texts(
                "SELECT partition, kept_because FROM outbox_expired_partitions('daily', '0', '{missing}')"))
        .containsExactly("daily_p20250101|" + UNPUBLISHED + "1");

    outbox.markAllPublished();

    assertThat(outbox.drop("{missing}")).containsExactly(DROPPED);
  }

  @Test
  void should_keep_a_partition_that_a_view_reads() throws Exception {
    outbox.run("CREATE VIEW report AS SELECT count(*) FROM daily_p20250101");

    assertThat(outbox.drop("{}"))
        .containsExactly(
            KEPT
                + "other objects depend on it: cannot drop table public.daily_p20250101 because other"
                + " objects depend on it.");
  }

  /** The look under the lock needs a snapshot of its own. */
  @Test
  void should_see_what_was_committed_just_before_when_sessions_are_serializable() throws Exception {
    try (Connection other = database.connect()) {
      Sql.run(other, "SET default_transaction_isolation = 'serializable'");
      assertThat(DailyOutbox.messages(other, DailyOutbox.drop("{}", 1))).containsExactly(DROPPED);

      outbox.makeDay("2025-01-01");
      assertThatThrownBy(
              () -> Sql.run(other, "SELECT outbox_drop_partition('daily', 'daily_p20250101')"))
          .hasMessageContaining("expected READ COMMITTED");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'daily', NULL, '{}'",
        "'daily', '-1 day', '{}'",
        "'daily', '0', '{}', 0",
        "'daily', '0', '{}', NULL",
        "NULL, '0', '{}'",
        "'outbox', '0', '{}'"
      })
  void should_drop_nothing_when_it_is_called_wrongly(String arguments) throws Exception {
    assertThatThrownBy(() -> outbox.run("CALL outbox_drop_partitions(%s)".formatted(arguments)))
        .hasMessageContaining("expected");

    assertThat(outbox.partitions()).hasSize(1);
  }

  @Test
  void should_drop_nothing_when_it_is_called_inside_a_transaction() throws Exception {
    try (Connection transaction = database.connect()) {
      transaction.setAutoCommit(false);
      assertThatThrownBy(() -> Sql.run(transaction, DailyOutbox.drop("{}", 1)))
          .hasMessageContaining("invalid transaction termination");
    }

    assertThat(outbox.partitions()).hasSize(1);
  }
}
