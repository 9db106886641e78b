package org.outboxconnect.client.consumer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.consumer.internal.Range;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.RecordReader;
import org.outboxconnect.client.consumer.internal.tables.ConsumerTables;
import org.outboxconnect.client.consumer.internal.tables.ParkedRecords;
import org.outboxconnect.client.consumer.internal.tables.ParkedTable;
import org.outboxconnect.client.internal.InboxSchema;
import org.outboxconnect.schema.SchemaScripts;

/** A busy key has waited for a weekend: each batch and each step of a redrive stays as cheap. */
@Tag("extended")
class ManyParkedIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();

  private static final int ROWS = 50_000;
  private static final int FEW_PAGES = 100;

  @ParameterizedTest
  @CsvSource({
    "force_custom_plan, true",
    "force_custom_plan, false",
    "force_generic_plan, true",
    "force_generic_plan, false"
  })
  void should_read_few_pages_when_many_records_wait_behind_one(String plans, boolean statistics)
      throws SQLException {
    try (Connection connection = stack.dataSource().getConnection();
        Statement statement = connection.createStatement()) {
      park(statement, statistics);
      statement.execute("SET plan_cache_mode = " + plans);
      connection.setAutoCommit(false);
      long before = pagesRead(statement);

      askAsConsumerAndRedriveDo(connection);

      assertThat(pagesRead(statement) - before).isLessThan(FEW_PAGES);
      statement.execute("SELECT max(parked_at) FROM inbox_parked WHERE message_key = 'busy'");
      assertThat(pagesRead(statement) - before).as("the control").isGreaterThan(5 * FEW_PAGES);
    }
  }

  private static void park(Statement statement, boolean statistics) throws SQLException {
    statement.execute(
        "DROP SCHEMA IF EXISTS many CASCADE; CREATE SCHEMA many; SET search_path = many");
    SchemaScripts.INBOX.apply(statement.getConnection());
    statement.execute(
        "INSERT INTO inbox_parked SELECT 'c', 't', 0, n, 'busy', NULL, 'waits', NULL, 0"
            + " FROM generate_series(1, %d) AS n".formatted(ROWS));
    if (statistics) {
      statement.execute("ANALYZE inbox_parked");
    }
  }

  private static void askAsConsumerAndRedriveDo(Connection connection) throws SQLException {
    Received busy = record("busy", ROWS + 1);
    Received other = record("other", ROWS + 2);
    ParkedTable rows =
        new ConsumerTables("c", InboxSchema.SEARCH_PATH, KeyPolicy.WAIT).on(connection).parked();
    ParkedRecords parked =
        rows.find(List.of(busy, other), Map.of(busy.partition(), new Range(ROWS + 1, ROWS + 3)));

    assertThat(parked.blocks(busy)).isTrue();
    assertThat(parked.blocks(other)).isFalse();
    assertThat(rows.lock(record("busy", ROWS))).isPresent();
    assertThat(rows.hasEarlier(busy, new RecordPosition("t", 0, 1))).isFalse();
    assertThat(rows.hasEarlier(busy, new RecordPosition("t", 0, ROWS))).isTrue();
  }

  private static Received record(String key, long offset) {
    return new RecordReader(Map.of(), IdentifyBy.EVENT_ID, message -> null, Inbox.forConsumer("c"))
        .read(new ConsumerRecord<>("t", 0, offset, key.getBytes(UTF_8), null));
  }

  private static long pagesRead(Statement statement) throws SQLException {
    try (ResultSet row =
        statement.executeQuery(
            "SELECT sum(pg_stat_get_xact_blocks_fetched(oid)) FROM pg_class"
                + " WHERE relnamespace = 'many'::regnamespace")) {
      row.next();
      return row.getLong(1);
    }
  }
}
