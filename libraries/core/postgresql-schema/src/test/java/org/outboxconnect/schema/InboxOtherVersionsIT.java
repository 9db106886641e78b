package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One life of an inbox on the versions between the oldest and the newest. */
@Tag("extended")
class InboxOtherVersionsIT {

  @ParameterizedTest(name = "PostgreSQL {0}")
  @ValueSource(ints = {15, 16, 17, 18})
  void should_prune_a_plain_inbox_and_one_by_days(int major) throws SQLException {
    try (TestDatabase database = TestDatabase.empty(major)) {
      SchemaScripts.INBOX.apply(database.admin());
      database.run(DailyInbox.receive("2025-03-30 12:00", "2025-03-30 13:00", 1));
      assertThat(database.texts("SELECT inbox_prune('30 days')")).containsExactly("1");

      database.run("DROP SCHEMA public CASCADE", "CREATE SCHEMA public");
      DailyInbox inbox = DailyInbox.create(database);
      inbox.makeDays("2025-03-30", 0);
      database.run(
          DailyInbox.receive("2025-03-30 12:00", "2025-03-30 13:00", 1),
          DailyInbox.receive("2025-04-30 12:00", "2025-04-30 13:00", 1));
      assertThat(inbox.rows()).containsExactly("inbox_default|1", "inbox_p20250330|1");
      assertThat(inbox.prune("2026-01-01")).containsExactly("1", "1", "0", "0");
      assertThat(DailyOutbox.messages(database.admin(), "CALL inbox_drop_partitions()"))
          .containsExactly("Dropped partition inbox_p20250330.");
    }
  }
}
