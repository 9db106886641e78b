package org.outboxconnect.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.client.InboxOutcome.DUPLICATE;
import static org.outboxconnect.client.InboxOutcome.FIRST_TIME;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.MessageHandler;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;
import org.postgresql.ds.PGSimpleDataSource;

@Tag("extended")
class OutboxRecorderIT {

  private static final Duration SHORT = Duration.ofMillis(100);

  private static WorkFolder folder;
  private static PostgresServer stock;
  private static PostgresServer logical;

  private DataSource dataSource;

  /** The state of the database. */
  enum Setup {
    STOCK_SERVER,
    POLLING,
    CDC
  }

  @BeforeAll
  static void startServers() throws SQLException {
    folder = WorkFolder.create();
    stock = PostgresServer.builder().major(14).setting("wal_level", "replica").start(folder);
    logical = PostgresServer.builder().setting("synchronous_commit", "off").start(folder);
    for (PostgresServer server : List.of(stock, logical)) {
      try (Connection connection = server.connect()) {
        SchemaScripts.OUTBOX.apply(connection);
        SchemaScripts.INBOX.apply(connection);
        if (server == logical) {
          SchemaScripts.ADMIN.apply(connection);
        }
      }
    }
  }

  @AfterAll
  static void stopServers() {
    stock.close();
    logical.close();
    folder.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void should_record_each_event_of_the_one_table_setup_once(boolean hasSlot) throws Exception {
    PostgresServer server = hasSlot ? logical : stock;
    server.createDatabase("one_table");
    dataSource = server.dataSource("one_table");
    Path files = Path.of(System.getProperty("outbox.root"), "schema/one-table");
    try (Connection owner = dataSource.getConnection();
        Statement statement = owner.createStatement()) {
      statement.execute("SET outbox.service_role = " + server.user());
      statement.execute("SET outbox.publication_name = one_table");
      statement.execute(Files.readString(files.resolve("outbox.sql")));
      if (hasSlot) {
        statement.execute(Files.readString(files.resolve("repair.sql")));
      }
    }

    try (OutboxRecorder recorder = OutboxRecorder.start(dataSource);
        Connection connection = begin()) {
      OutboxWriter.Builder writers = OutboxWriter.builder().oneTable();
      OutboxEvent.Builder order = OutboxEvent.builder().aggregateType("order").aggregateId("1");
      writers.build().append(connection, order.eventType("Deleted").tombstone().build());
      writers
          .mode(OutboxMode.RETAINED)
          .build()
          .append(connection, OutboxEvent.of("order", "1", "Retained", "{}"));
      connection.commit();

      assertThat(types(recorder.events())).containsExactly("Deleted", "Retained");
    } finally {
      if (hasSlot) {
        run("SELECT pg_drop_replication_slot('one_table')");
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void should_record_every_mode_in_commit_order_without_rolled_back_events(Setup setup)
      throws SQLException {
    use(setup);
    commit(OutboxMode.RETAINED, event("BeforeTheStart"));
    run("BEGIN; SET LOCAL outbox.marking = on; DELETE FROM outbox; COMMIT");
    String slots = slots();

    try (OutboxRecorder recorder = OutboxRecorder.start(dataSource);
        Connection early = begin();
        Connection late = begin()) {
      append(late, OutboxMode.TRANSIENT, event("Second"));
      append(early, OutboxMode.RETAINED, event("First"));
      Savepoint savepoint = late.setSavepoint();
      for (OutboxMode mode : OutboxMode.values()) {
        append(late, mode, event("RolledBackToSavepoint"));
      }
      late.rollback(savepoint);
      append(late, OutboxMode.TRANSIENT, event("Third"));
      early.commit();
      assertThat(types(recorder.eventsSoFar())).containsExactly("First");
      late.commit();
      for (OutboxMode mode : OutboxMode.values()) {
        append(early, mode, event("RolledBack"));
      }
      early.rollback();

      assertThat(types(recorder.events())).containsExactly("First", "Second", "Third");
    }

    assertThat(value("SELECT count(*) FROM outbox")).isEqualTo("3");
    assertThat(slots()).isEqualTo(slots);
    assertThat(value("SELECT count(*) FROM pg_publication WHERE pubname <> 'outbox'"))
        .isEqualTo("0");
  }

  @ParameterizedTest
  @EnumSource(names = {"STOCK_SERVER", "CDC"})
  void should_report_the_text_that_a_relay_sends(Setup setup) throws SQLException {
    use(setup);
    String text = "\uD83D\uDE00".repeat(6000) + " last ' \\\\ \\\"";
    String headers = "{\"a\": \"b c\", \"n\": 1.50, \"none\": null}";

    try (OutboxRecorder recorder = OutboxRecorder.start(dataSource)) {
      for (String function : List.of("outbox_write", "outbox_append")) {
        UUID id = UUID.randomUUID();
        String call = "SELECT %s('order', 'o 1', 'Big', ?::jsonb, ?::jsonb, ?)".formatted(function);
        value(call, "{\"text\":\"" + text + "\",\"n\":1.50}", headers, id);

        assertThat(recorder.single("Big"))
            .isEqualTo(
                new CommittedEvent(
                    id,
                    "order",
                    "o 1",
                    "Big",
                    "{\"n\": 1.50, \"text\": \"" + text + "\"}",
                    Map.of("a", "b c", "n", "1.50")));
        recorder.clear();
      }
      value("SELECT outbox_write('order', 'o-1', 'Null', 'null')");
      assertThat(recorder.single("Null").payload()).isEqualTo("null");
    }
  }

  @Test
  void should_record_only_its_own_outbox_also_if_that_is_partitioned() throws SQLException {
    use(Setup.CDC);
    String schema = "Sales EU";
    String table = '"' + schema + "\".events";
    run("CREATE SCHEMA \"" + schema + '"');
    value("SELECT outbox_create_partitioned(?, 'events')", schema);
    value("SELECT outbox_set_relay('cdc', ?::regclass)", table);

    try (OutboxRecorder recorder = OutboxRecorder.start(dataSource, schema + ".events");
        OutboxRecorder other = OutboxRecorder.start(dataSource)) {
      value("SELECT " + table + "_append('order', 'o-1', 'Own', '{}')");
      commit(OutboxMode.TRANSIENT, event("Other"));

      assertThat(types(recorder.events())).containsExactly("Own");
      assertThat(types(other.events())).containsExactly("Other");
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"STOCK_SERVER", "CDC"})
  void should_fail_clearly_if_the_transaction_is_never_committed(Setup setup) throws SQLException {
    use(setup);
    OutboxRecorder.start(dataSource).close();

    try (Connection connection = begin();
        OutboxRecorder recorder =
            OutboxRecorder.start(dataSource, "outbox", Duration.ofSeconds(1))) {
      append(connection, OutboxMode.TRANSIENT, event("Uncommitted"));

      assertThatThrownBy(recorder::events)
          .isInstanceOf(AssertionError.class)
          .hasMessageContainingAll("is still open", "Commit first");
    }
  }

  @Test
  void should_name_the_committed_types_if_the_expected_event_is_missing() throws SQLException {
    use(Setup.STOCK_SERVER);

    try (OutboxRecorder recorder = OutboxRecorder.start(dataSource)) {
      commit(OutboxMode.TRANSIENT, event("OrderPlaced"));

      assertThat(recorder.single("OrderPlaced").aggregateId()).isEqualTo("o-1");
      assertThatThrownBy(() -> recorder.single("OrderPaid"))
          .isInstanceOf(AssertionError.class)
          .hasMessageContainingAll("[OrderPaid]", "found 0", "[OrderPlaced]");
    }
  }

  @Test
  void should_show_the_own_id_of_a_transient_event_whose_id_was_pending() throws SQLException {
    use(Setup.CDC);
    OutboxEvent event = event("Repeated");

    try (OutboxRecorder recorder = OutboxRecorder.start(dataSource)) {
      commit(OutboxMode.TRANSIENT, event);
      commit(OutboxMode.TRANSIENT, event);

      assertThat(value("SELECT count(DISTINCT id) FROM outbox WHERE event_type = 'Repeated'"))
          .isEqualTo("2");
      CommittedEvent expected = CommittedEvent.of(event, dataSource);
      assertThat(recorder.events()).containsExactly(expected, expected);
    }
  }

  @Test
  void should_explain_why_it_cannot_start() throws SQLException {
    use(Setup.CDC);
    run("DROP FUNCTION IF EXISTS outbox_test_notify CASCADE");
    run("CREATE ROLE service LOGIN PASSWORD 'service' IN ROLE outbox_writer");
    PGSimpleDataSource service = new PGSimpleDataSource();
    service.setUrl(logical.jdbcUrl());
    service.setUser("service");
    service.setPassword("service");

    assertThatThrownBy(() -> OutboxRecorder.start(dataSource, "inbox"))
        .hasMessageContaining("[inbox] is not an outbox");
    assertThatThrownBy(() -> OutboxRecorder.start(service))
        .hasMessageContaining("connect as the owner");
    try (Connection connection = begin()) {
      append(connection, OutboxMode.RETAINED, event("Open"));
      assertThatThrownBy(() -> OutboxRecorder.start(dataSource, "outbox", SHORT))
          .hasMessageContaining("an open transaction blocks the start");
    }
  }

  @Test
  void should_call_a_handler_once_when_an_event_is_delivered_twice() throws Exception {
    use(Setup.STOCK_SERVER);
    List<InboxMessage> handled = new ArrayList<>();
    MessageHandler handler = (connection, message) -> handled.add(message);
    OutboxEvent event = OutboxEvent.of("order", "o-1", "OrderPlaced", "{\"total\":5}");

    InboxTester shipping = new InboxTester(dataSource, Inbox.forConsumer("shipping"), handler);
    assertThat(shipping.deliverTwice(event)).containsExactly(FIRST_TIME, DUPLICATE);

    assertThat(handled).hasSize(1);
    InboxMessage message = handled.get(0);
    assertThat(List.of(message.topic(), message.key(), message.eventType(), message.value()))
        .containsExactly("order.events", "o-1", "OrderPlaced", "{\"total\": 5}");
    assertThat(message.headers()).containsEntry("id", event.id().toString());
  }

  @ParameterizedTest
  @EnumSource(names = {"STOCK_SERVER", "CDC"})
  void should_decode_bytes_and_tombstones_without_a_connector(Setup setup) throws SQLException {
    use(setup);
    run("UPDATE outbox_registry SET binary_payloads = false; SELECT outbox_regenerate('outbox')");
    OutboxEvent.Builder order = OutboxEvent.builder().aggregateType("order").aggregateId("o-1");
    OutboxEvent signed =
        order
            .id(UUID.randomUUID())
            .eventType("Signed")
            .payloadBytes(new byte[] {0, -1}, "a/b")
            .build();
    OutboxEvent deleted = order.id(UUID.randomUUID()).eventType("Deleted").tombstone().build();

    try (OutboxRecorder recorder = OutboxRecorder.start(dataSource)) {
      commit(OutboxMode.TRANSIENT, signed);
      commit(OutboxMode.TRANSIENT, deleted);

      assertThat(recorder.events())
          .containsExactly(
              CommittedEvent.of(signed, dataSource), CommittedEvent.of(deleted, dataSource));
      CommittedEvent binary = recorder.single("Signed");
      assertThat(binary.toMessage().bytes()).containsExactly(0, -1);
      assertThat(binary.toString()).contains("value=0x00ff, headers={content-type=a/b}");
      assertThatThrownBy(binary::payload).hasMessageContaining("payloadBytes()");
      assertThat(recorder.single("Deleted").toMessage().isTombstone()).isTrue();
    }
  }

  @Test
  void should_pass_on_a_handler_failure_and_not_record_the_event() throws Exception {
    use(Setup.STOCK_SERVER);
    Inbox inbox = Inbox.forConsumer("billing");
    OutboxEvent event = event("OrderPlaced");
    Exception failure = new Exception("declined");
    MessageHandler failing =
        (connection, message) -> {
          throw failure;
        };

    assertThatThrownBy(() -> new InboxTester(dataSource, inbox, failing).deliverTwice(event))
        .isSameAs(failure);
    assertThat(new InboxTester(dataSource, inbox, (connection, message) -> {}).deliverTwice(event))
        .containsExactly(FIRST_TIME, DUPLICATE);
  }

  private void use(Setup setup) throws SQLException {
    dataSource = (setup == Setup.STOCK_SERVER ? stock : logical).dataSource();
    if (setup != Setup.STOCK_SERVER) {
      value("SELECT outbox_set_relay(?)", setup == Setup.POLLING ? "polling" : "cdc");
    }
  }

  private static OutboxEvent event(String type) {
    return OutboxEvent.of("order", "o-1", type, "{}");
  }

  private static List<String> types(List<CommittedEvent> events) {
    return events.stream().map(CommittedEvent::eventType).toList();
  }

  private static void append(Connection connection, OutboxMode mode, OutboxEvent event)
      throws SQLException {
    OutboxWriter.builder().mode(mode).build().append(connection, event);
  }

  private void commit(OutboxMode mode, OutboxEvent event) throws SQLException {
    try (Connection connection = begin()) {
      append(connection, mode, event);
      connection.commit();
    }
  }

  private Connection begin() throws SQLException {
    Connection connection = dataSource.getConnection();
    connection.setAutoCommit(false);
    return connection;
  }

  private String slots() throws SQLException {
    return value(
        "SELECT array(SELECT (slot_name, confirmed_flush_lsn) FROM pg_replication_slots)::text");
  }

  private void run(String sql) throws SQLException {
    try (Connection connection = dataSource.getConnection()) {
      new Session(connection).execute(sql);
    }
  }

  private String value(String sql, Object... parameters) throws SQLException {
    try (Connection connection = dataSource.getConnection()) {
      return new Session(connection).query(sql, row -> row.getString(1), parameters).get(0);
    }
  }
}
