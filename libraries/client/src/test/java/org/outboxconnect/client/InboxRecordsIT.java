package org.outboxconnect.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.client.InboxOutcome.DUPLICATE;
import static org.outboxconnect.client.InboxOutcome.FIRST_TIME;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.client.internal.InboxEntry;
import org.outboxconnect.client.internal.InboxTable.Recorded;
import org.outboxconnect.client.internal.event.Uuid7;
import org.outboxconnect.schema.SchemaMigrator;
import org.outboxconnect.schema.SchemaScripts;

/** Records that share an event ID, and replays, in an own loop and in SQL. */
@Tag("ci")
class InboxRecordsIT {

  @RegisterExtension
  static final TestDatabase database =
      TestDatabase.named("inbox_records").with(SchemaScripts.OUTBOX, SchemaScripts.INBOX);

  private final Inbox inbox = Inbox.forConsumer("shipping");
  private final UUID id = Uuid7.SHARED.next();

  @BeforeAll
  static void partition() throws SQLException {
    SchemaMigrator.migrate(database.dataSource(), SchemaScripts.INBOX, "daily");
    database.execute("SELECT daily.inbox_create_partitioned()");
  }

  @ParameterizedTest
  @CsvSource({"public,READ COMMITTED", "public,SERIALIZABLE", "daily,REPEATABLE READ"})
  void should_know_a_record_by_its_own_row_after_the_first_row_is_gone(
      String schema, String isolation) throws SQLException {
    assertThat(record(schema, isolation, "a", "b", "b")).containsExactly(true, true, false);
    assertThat(record(schema, isolation, "b", "c", "a")).containsExactly(false, true, false);

    database.execute("DELETE FROM %s.inbox WHERE message_id = '%s'".formatted(schema, id));

    assertThat(record(schema, isolation, "b", "c", "d")).containsExactly(false, false, true);
    assertThat(record(schema, isolation, "d")).containsExactly(false);
  }

  @Test
  void should_not_make_serializable_transactions_of_new_events_conflict() throws SQLException {
    try (Connection one = begin("SERIALIZABLE");
        Connection other = begin("SERIALIZABLE")) {
      for (Connection connection : List.of(one, other, one, other)) {
        new InboxRecords(inbox).record(connection, List.of(entry(Uuid7.SHARED.next(), "a")));
      }
      one.commit();
      other.commit();
      assertThat(TestDatabase.query(one, "SELECT count(*) >= 4 FROM inbox")).containsExactly("t");
    }
  }

  @Test
  void should_lock_only_the_partition_of_the_event() throws SQLException {
    try (Connection connection = database.begin()) {
      for (int call = 0; call < 20; call++) {
        new InboxRecords(inbox.inSchema("daily"))
            .record(connection, List.of(entry(id, "k" + call)));
      }

      assertThat(
              TestDatabase.query(
                  connection,
                  "SELECT DISTINCT relation FROM pg_locks JOIN pg_inherits ON inhrelid = relation WHERE inhparent = 'daily.inbox'::regclass AND pid = pg_backend_pid()"))
          .hasSize(1);
    }
  }

  @Test
  void should_identify_records_in_sql_as_in_java() throws SQLException {
    assertThat(apply("Müller", Map.of("eventType", "Bezählt"))).isEqualTo(FIRST_TIME);
    assertThat(apply("b", Map.of("eventType", "Bezählt"))).isEqualTo(FIRST_TIME);
    assertThat(apply(null, Map.of())).isEqualTo(FIRST_TIME);

    assertThat(isFirstInSql("Müller", "Bezählt", null)).isFalse();
    assertThat(isFirstInSql("Müller", null, null)).isFalse();
    assertThat(isFirstInSql("b", "Bezählt", null)).isFalse();
    assertThat(isFirstInSql(null, null, null)).isFalse();
    assertThat(isFirstInSql("Müller", "Shipped", "billing")).isFalse();
    assertThat(isFirstInSql("Müller", "Shipped", null)).isTrue();
    assertThat(apply("Müller", Map.of("eventType", "Shipped"))).isEqualTo(DUPLICATE);
  }

  @Test
  void should_skip_a_copy_for_another_consumer_although_the_event_is_new() throws SQLException {
    Map<String, String> copy = Map.of("outboxReplayId", "1", "outboxReplayFor", "billing");

    assertThat(inbox.apply(database.dataSource(), inbox.idFor(id, copy), (_, _) -> {}))
        .isEqualTo(DUPLICATE);
    assertThat(inbox.apply(database.dataSource(), inbox.idFor(id, null, copy), (_, _) -> {}))
        .isEqualTo(DUPLICATE);
    assertThat(apply("a", copy)).isEqualTo(DUPLICATE);
    assertThat(apply("a", Map.of())).isEqualTo(FIRST_TIME);
  }

  @Test
  void should_drop_follow_ups_only_if_asked_and_the_inbox_has_the_event() throws SQLException {
    String count = "SELECT count(*) FROM outbox WHERE aggregate_id = '%s'".formatted(id);
    assertThat(apply("a", replay("1", "drop"))).isEqualTo(FIRST_TIME);
    assertThat(database.query(count)).containsExactly("1");
    assertThat(apply("a", replay("2", "drop"))).isEqualTo(FIRST_TIME);
    assertThat(database.query(count)).containsExactly("1");
    assertThat(apply("a", replay("3", "publish"))).isEqualTo(FIRST_TIME);
    assertThat(database.query(count)).containsExactly("2");
  }

  private static Map<String, String> replay(String replay, String followUps) {
    return Map.of(
        "outboxReplayId",
        replay,
        "outboxReplayFor",
        "shipping",
        "outboxReplayFollowUps",
        followUps);
  }

  private InboxOutcome apply(String key, Map<String, String> headers) throws SQLException {
    OutboxWriter writer = OutboxWriter.builder().mode(OutboxMode.RETAINED).build();
    return inbox.apply(
        database.dataSource(),
        id,
        key == null ? null : key.getBytes(UTF_8),
        headers,
        (connection, event) ->
            writer.append(connection, OutboxEvent.of("order", event.toString(), "Shipped", "{}")));
  }

  private boolean isFirstInSql(String key, String type, String replayFor) throws SQLException {
    try (Connection connection = database.connect();
        PreparedStatement call =
            connection.prepareStatement("SELECT inbox_first_record('shipping', ?, ?, ?, ?)")) {
      call.setObject(1, id);
      call.setString(2, key);
      call.setString(3, type);
      call.setString(4, replayFor);
      try (ResultSet row = call.executeQuery()) {
        row.next();
        return row.getBoolean(1);
      }
    }
  }

  private List<Boolean> record(String schema, String isolation, String... keys)
      throws SQLException {
    try (Connection connection = begin(isolation)) {
      List<InboxEntry> entries = Stream.of(keys).map(key -> entry(id, key)).toList();
      List<Recorded> recorded =
          new InboxRecords(inbox.inSchema(schema)).record(connection, entries);
      connection.commit();
      return recorded.stream().map(Recorded::isNew).toList();
    }
  }

  private static Connection begin(String isolation) throws SQLException {
    Connection connection = database.begin();
    TestDatabase.execute(connection, "SET TRANSACTION ISOLATION LEVEL " + isolation);
    return connection;
  }

  private static InboxEntry entry(UUID id, String key) {
    return InboxEntry.of(id, key.getBytes(UTF_8), "Placed");
  }
}
