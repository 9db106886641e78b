package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Ways in which a row could be taken for published, or be thrown away, although no relay saw it.
 */
@Tag("ci")
class HousekeepingTrapsIT {

  private static final String APPEND = "SELECT outbox_append('Order', '42', 'OrderPlaced', '{}')";
  private static final String UNPUBLISHED =
      "SELECT position FROM outbox WHERE published_at IS NULL";

  private TestDatabase database;

  @BeforeEach
  void create() throws SQLException {
    database = TestDatabase.withOutboxAndSlot(19);
  }

  @AfterEach
  void drop() throws SQLException {
    database.close();
  }

  @Test
  void should_mark_no_row_that_the_slot_has_passed_without_delivering_it() throws SQLException {
    database.run(
        "ALTER PUBLICATION outbox SET (publish = 'update')",
        APPEND,
        "ALTER PUBLICATION outbox SET (publish = 'insert')");

    assertThat(CdcRelay.deliver(database.admin())).as("what the relay has seen").isEmpty();

    assertThat(database.texts("SELECT outbox_cleanup('0')")).containsExactly("0");
    assertThat(database.texts(UNPUBLISHED)).hasSize(1);
  }

  @Test
  void should_keep_the_unpublished_row_when_the_id_stands_in_another_partition()
      throws SQLException {
    String twice =
        "INSERT INTO daily (id, aggregate_type, aggregate_id, event_type, payload, created_at,"
            + " published_at) VALUES ('0198f1c7-9a3e-7b60-8a52-3f0d2c4b5a69', 'Order', '42',"
            + " 'OrderPlaced', '%s', now() - interval '%s', %s)";
    database.run(
        "SELECT outbox_create_partitioned('public', 'daily')",
        "SELECT outbox_create_partitions('daily', 7, current_date - 3)",
        twice.formatted("1", "2 days", "now() - interval '47 hours'"),
        twice.formatted("2", "0 days", "NULL"));

    assertThat(database.texts("SELECT outbox_cleanup('1 day', outbox => 'daily')"))
        .containsExactly("1");
    assertThat(database.texts("SELECT payload FROM daily")).containsExactly("2");
  }
}
