package org.outboxconnect.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.params.provider.Arguments.arguments;
import static org.outboxconnect.client.TestEvents.anEvent;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.client.DecodedChange.DecodedEvent;
import org.outboxconnect.client.internal.jdbc.OneTableSql;
import org.outboxconnect.client.internal.jdbc.Pgjdbc;
import org.outboxconnect.client.internal.jdbc.SlotCheck;
import org.outboxconnect.client.internal.jdbc.TableName;
import org.outboxconnect.client.internal.jdbc.TextArrays;
import org.outboxconnect.client.internal.jdbc.TransactionStatus;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.contract.internal.postgresql.OneTable;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.postgres.PgBouncer;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.testing.RequiredTool;
import org.postgresql.ds.PGSimpleDataSource;

/** The writer's option {@code oneTable()}, with only the privileges of the packaged SQL file. */
@Tag("ci")
class OneTableWriterIT {

  @RegisterExtension static final OneTableDatabase database = new OneTableDatabase("one_table");

  @RegisterExtension final CapturedLog log = new CapturedLog();

  private static final String DROP_SLOT = "SELECT pg_drop_replication_slot('outbox')";

  private static final String STAYED =
      "SELECT event_type FROM outbox WHERE %s ORDER BY published_at".formatted(OneTable.STAYED);

  private static final String WAITING_FOR_PARTITION =
      "SELECT pid FROM pg_locks WHERE relation IN ('second'::regclass, 'rest'::regclass) AND NOT granted";

  private static final String TRACEPARENT =
      "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";

  private final OutboxWriter writer = OutboxWriter.builder().oneTable().build();

  /** The ways in which the writer's statements reach the server. */
  enum Route {
    PGJDBC,
    OTHER_JDBC_DRIVER,
    COMMANDS;

    void write(OutboxWriter writer, Connection connection, List<OutboxEvent> events)
        throws SQLException {
      switch (this) {
        case PGJDBC -> writer.appendAll(connection, events);
        case OTHER_JDBC_DRIVER -> writer.appendAll(withOneStatementAtATime(connection), events);
        case COMMANDS -> {
          for (OutboxWriter.Command command : writer.commands(events)) {
            TextArrays.execute(
                withOneStatementAtATime(connection), command.sql(), command.parameters());
          }
        }
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void should_publish_committed_events_in_order_and_leave_no_row(Route route) throws SQLException {
    try (Connection connection = database.begin()) {
      route.write(writer, connection, numbered(0, 1));
      route.write(writer, connection, numbered(1, 301));
      connection.commit();
      route.write(writer, connection, numbered(301, 302));
      connection.rollback();
    }

    assertThat(relayedTypes()).containsExactlyElementsOf(types(0, 301));
    assertThat(database.query("SELECT id FROM outbox")).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void should_only_insert_when_rows_are_retained(Route route) throws SQLException {
    database.execute("REVOKE DELETE, SELECT ON outbox FROM " + database.service());
    OutboxWriter retaining = OutboxWriter.builder().oneTable().mode(OutboxMode.RETAINED).build();
    try (Connection connection = database.begin()) {
      route.write(retaining, connection, numbered(0, 1));
      route.write(retaining, connection, numbered(1, 3));
      connection.commit();
    }

    assertThat(relayedTypes()).containsExactly("0", "1", "2");
    assertThat(database.query("SELECT event_type FROM outbox")).hasSize(3);
  }

  @ParameterizedTest
  @EnumSource
  void should_keep_rows_without_a_slot_until_the_repair_sends_them(Route route) throws Exception {
    OutboxWriter retaining = OutboxWriter.builder().oneTable().mode(OutboxMode.RETAINED).build();
    database.execute(DROP_SLOT);
    try (Connection connection = database.begin()) {
      route.write(writer, connection, numbered(0, 1));
      route.write(retaining, connection, numbered(1, 3));
      route.write(writer, connection, numbered(3, 50));
      route.write(retaining, connection, numbered(50, 51));
      connection.commit();
    }
    assertThat(database.query(STAYED)).hasSize(51);
    List<String> created = database.query("SELECT DISTINCT created_at FROM outbox");

    database.execute(OneTableDatabase.file("repair.sql"));

    assertThat(relayedTypes()).containsExactlyElementsOf(types(0, 51));
    assertThat(database.query("SELECT event_type FROM outbox"))
        .containsExactlyInAnyOrder("1", "2", "50");
    assertThat(database.query(STAYED)).isEmpty();
    assertThat(database.query("SELECT DISTINCT created_at FROM outbox")).isEqualTo(created);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          SELECT pg_drop_replication_slot('outbox')                    | no pgoutput slot
          ALTER PUBLICATION outbox DROP TABLE outbox                   | no publication lists
          DROP PUBLICATION outbox                                      | no publication lists
          ALTER PUBLICATION outbox SET (publish = 'update')            | omits inserts
          ALTER PUBLICATION outbox SET TABLE outbox WHERE (id IS NULL) | row filter
          """)
  void should_keep_rows_and_say_why_although_the_snapshot_is_older_than_the_fault(
      String fault, String reason) throws SQLException {
    try (Connection old = database.begin();
        Connection recent = database.begin()) {
      old.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
      TestDatabase.execute(old, "SELECT 1");
      database.execute(fault);

      int next = 0;
      for (Connection connection : List.of(recent, old)) {
        for (Route route : Route.values()) {
          route.write(writer, connection, numbered(next, ++next));
        }
        connection.commit();
      }
    }

    assertThat(database.query(STAYED)).containsExactlyElementsOf(types(0, 6));
    assertThat(log.lines())
        .singleElement()
        .asString()
        .contains("WARNING Events stay in table \"outbox\"", reason, OneTable.REPAIR);
  }

  @Test
  void should_lose_and_reorder_nothing_beside_the_repair() throws Exception {
    database.execute(DROP_SLOT);
    try (BusyWriters writers = new BusyWriters(writer, database::begin)) {
      writers.awaitProgress();
      assertThat(database.query(STAYED)).isNotEmpty();

      database.execute(OneTableDatabase.file("repair.sql"));
      writers.awaitProgress();
      writers.stop();

      writers.assertCommitted(database.relayed());
    }
    assertThat(database.query("SELECT id FROM outbox")).isEmpty();
  }

  @Test
  void should_delete_rows_after_a_change_of_the_publication_was_rolled_back() throws SQLException {
    OutboxWriter retaining = OutboxWriter.builder().oneTable().mode(OutboxMode.RETAINED).build();
    try (Connection owner = database.beginAsOwner();
        Connection connection = database.begin()) {
      TestDatabase.execute(owner, "DROP PUBLICATION outbox");
      owner.rollback();
      for (Route route : Route.values()) {
        route.write(writer, connection, numbered(0, 2));
        route.write(retaining, connection, numbered(2, 3));
      }
      connection.commit();
    }

    assertThat(database.relayed()).hasSize(9);
    assertThat(database.query("SELECT published_at FROM outbox")).hasSize(3).containsOnlyNulls();
  }

  @Test
  void should_rely_on_a_slot_of_another_name_only_if_the_builder_names_it() throws SQLException {
    database.execute(DROP_SLOT);
    database.execute("SELECT pg_create_logical_replication_slot('one_table_other', 'pgoutput')");
    OutboxWriter named = OutboxWriter.builder().oneTable("one_table_other", "outbox").build();
    OutboxWriter wrong = OutboxWriter.builder().oneTable("one_table_other", "it's").build();
    try (Connection connection = database.begin()) {
      writer.appendAll(connection, numbered(0, 1));
      named.appendAll(connection, numbered(1, 2));
      wrong.appendAll(connection, numbered(2, 3));
      connection.commit();
    }

    assertThat(database.query(STAYED)).containsExactly("0", "2");
  }

  @Test
  void should_not_rely_on_a_publication_that_excludes_the_table() throws Exception {
    database.execute(DROP_SLOT);
    database.execute("CREATE PUBLICATION one_table_other FOR ALL TABLES EXCEPT (TABLE outbox)");
    database.execute("SELECT pg_create_logical_replication_slot('one_table_other', 'pgoutput')");
    try (Connection connection = database.begin()) {
      int next = 0;
      for (Route route : Route.values()) {
        route.write(writer, connection, numbered(next, ++next));
      }
      connection.commit();
      assertThat(database.query(STAYED)).containsExactly("0", "1", "2");

      database.execute("ALTER PUBLICATION outbox DROP TABLE outbox");
      database.execute(OneTableDatabase.file("repair.sql"));

      assertThat(relayedTypes()).containsExactly("0", "1", "2");
    } finally {
      database.execute("DROP PUBLICATION one_table_other");
    }
  }

  @Test
  void should_not_rely_on_a_temporary_slot_or_that_of_another_database() throws SQLException {
    database.execute(DROP_SLOT);
    String create = "SELECT pg_create_logical_replication_slot('outbox', 'pgoutput', %s)";
    try (Connection other = database.server().connect();
        Connection owner = database.beginAsOwner();
        Connection connection = database.begin()) {
      TestDatabase.execute(other, create.formatted(false));
      writer.appendAll(connection, numbered(0, 1));
      connection.commit();
      TestDatabase.execute(other, DROP_SLOT);
      TestDatabase.execute(owner, create.formatted(true));
      writer.appendAll(connection, numbered(1, 2));
      connection.commit();
      TestDatabase.execute(owner, DROP_SLOT);
    }

    assertThat(database.query(STAYED)).containsExactly("0", "1");
  }

  @Test
  void should_need_only_six_columns_and_no_system_view_until_a_row_must_stay() throws SQLException {
    database.execute("ALTER TABLE outbox DROP created_at, DROP published_at");
    try (Connection owner = database.beginAsOwner()) {
      TestDatabase.execute(owner, "REVOKE ALL ON pg_replication_slots FROM PUBLIC");
      TestDatabase.execute(owner, "SET LOCAL ROLE " + database.service());
      for (Route route : Route.values()) {
        route.write(writer, owner, numbered(0, 2));
      }
      owner.rollback();
    }

    database.execute(DROP_SLOT);
    for (Route route : Route.values()) {
      try (Connection connection = database.begin()) {
        assertThatThrownBy(() -> route.write(writer, connection, numbered(0, 1)))
            .hasMessageContaining(route == Route.COMMANDS ? "published_at" : "ADD published_at");
        assertThat(Pgjdbc.statusOf(connection)).isEqualTo(TransactionStatus.ABORTED);
      }
    }
  }

  @Test
  void should_store_binary_payloads_and_tombstones_as_the_full_installation_does()
      throws SQLException {
    OutboxEvent binary = anEvent().payloadBytes(new byte[] {0, -1}, "a/b").build();
    try (Connection connection = database.begin()) {
      writer.appendAll(connection, List.of(binary, anEvent().tombstone().build()));
      connection.commit();
    }

    assertThat(database.relayed())
        .allMatch(event -> event.headers().contains(PayloadFormat.MARKER))
        .extracting(DecodedEvent::payload)
        .containsExactly("\"AP8=\"", "null");
  }

  @ParameterizedTest
  @EnumSource(names = {"PGJDBC", "COMMANDS"})
  void should_stop_scanning_the_table_in_a_long_transaction(Route route) throws SQLException {
    String payload = '"' + "x".repeat(700) + '"';
    database.execute("VACUUM ANALYZE outbox");
    try (Connection connection = database.begin()) {
      for (int call = 0; call < 1200; call++) {
        route.write(writer, connection, List.of(anEvent().payloadJson(payload).build()));
      }

      String scans = "SELECT pg_stat_get_xact_numscans('outbox'::regclass)";
      assertThat(Integer.parseInt(TestDatabase.query(connection, scans).get(0)))
          .isBetween(100, 600);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 200})
  void should_write_with_the_trace_context_in_one_round_trip(int events) throws Exception {
    OutboxWriter traced =
        OutboxWriter.builder()
            .oneTable()
            .traceContext(() -> Map.of("traceparent", TRACEPARENT))
            .build();
    try (WireTap wire = new WireTap(database.server().port())) {
      PGSimpleDataSource source = database.dataSource();
      source.setPortNumbers(new int[] {wire.port()});
      source.setSslMode("disable");
      source.setGssEncMode("disable");
      try (Connection connection = source.getConnection()) {
        connection.setAutoCommit(false);
        TestDatabase.execute(connection, "SELECT 1"); // so that BEGIN is not counted
        wire.forget();
        for (int call = 0; call < 12; call++) { // the driver prepares from the fifth use on
          traced.appendAll(connection, numbered(0, events));
        }
        // One call in 251 also checks the plan of the DELETE, and may discard it.
        assertThat(wire.roundTrips()).as("%s", wire.sent()).isBetween(12L, 14L);
        connection.commit();
      }
    }

    assertThat(database.relayed())
        .hasSize(12 * events)
        .allMatch(event -> event.headers().contains(TRACEPARENT));
  }

  @Test
  @RequiredTool("pgbouncer")
  void should_write_behind_pgbouncer_in_transaction_mode() throws Exception {
    try (PgBouncer bouncer = PgBouncer.before(database.server(), "one_table")) {
      PGSimpleDataSource source = bouncer.dataSource();
      source.setPrepareThreshold(0);
      try (Connection one = source.getConnection();
          Connection other = source.getConnection()) {
        one.setAutoCommit(false);
        other.setAutoCommit(false);
        for (int next = 0; next < 30; next += 3) {
          writer.appendAll(one, numbered(next, next + 1));
          writer.appendAll(other, numbered(next + 1, next + 3));
          one.commit();
          other.commit();
        }
      }
    }

    assertThat(relayedTypes()).containsExactlyElementsOf(types(0, 30));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "CREATE TRIGGER keep BEFORE DELETE ON outbox FOR EACH ROW EXECUTE FUNCTION skip()",
        "CREATE TRIGGER lose BEFORE INSERT ON outbox FOR EACH ROW EXECUTE FUNCTION skip()",
        "ALTER TABLE outbox ENABLE ROW LEVEL SECURITY; CREATE POLICY only_inserts ON outbox FOR INSERT WITH CHECK (true)"
      })
  void should_abort_the_transaction_when_a_row_is_kept_or_skipped(String change)
      throws SQLException {
    database.execute(
        "CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';"
            + change);
    for (Route route : Route.values()) {
      for (int events : List.of(1, 2)) {
        try (Connection connection = database.begin()) {
          assertThatThrownBy(() -> route.write(writer, connection, numbered(0, events)))
              .isInstanceOf(route == Route.COMMANDS ? SQLException.class : OutboxException.class)
              .hasMessageContainingAll("a trigger, rule or", "has skipped, changed or kept a row");
          assertThat(Pgjdbc.statusOf(connection)).isEqualTo(TransactionStatus.ABORTED);
        }
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"INSERT", "DELETE", "SELECT (id)"})
  void should_name_the_grant_when_a_privilege_is_missing(String privilege) throws SQLException {
    database.execute("REVOKE %s ON outbox FROM %s".formatted(privilege, database.service()));
    try (Connection connection = database.begin()) {
      assertThatThrownBy(() -> writer.append(connection, anEvent().build()))
          .isInstanceOf(SQLException.class)
          .hasMessageContainingAll("42501", "GRANT INSERT, DELETE, SELECT (id) ON \"outbox\"")
          .hasMessageNotContaining("outboxctl");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ALTER TABLE outbox DROP COLUMN headers                | column "headers"
          ALTER TABLE outbox ALTER id TYPE text                 | text = uuid
          ALTER TABLE outbox DROP aggregate_id, ADD aggregate_id int | column "aggregate_id" is of type integer
          ALTER TABLE outbox RENAME TO events                   | relation "outbox" does not exist
          """)
  void should_name_the_difference_when_the_table_is_not_as_expected(String change, String cause)
      throws SQLException {
    database.execute(change);
    try (Connection connection = database.begin()) {
      assertThatThrownBy(() -> writer.append(connection, anEvent().build()))
          .isInstanceOf(MissingSchemaException.class)
          .hasMessageContainingAll(cause, "schema/one-table/outbox.sql");
    }
  }

  @Test
  void should_name_the_event_when_a_retained_row_has_its_id() throws SQLException {
    OutboxWriter retaining = OutboxWriter.builder().oneTable().mode(OutboxMode.RETAINED).build();
    OutboxEvent event = anEvent().build();
    try (Connection connection = database.begin()) {
      retaining.append(connection, event);

      assertThatThrownBy(() -> writer.appendAll(connection, List.of(anEvent().build(), event)))
          .isInstanceOf(DuplicateEventException.class)
          .hasMessageContaining("index 1");
    }
  }

  @Test
  void should_name_both_remedies_and_write_nothing_without_the_option() throws SQLException {
    try (Connection connection = database.begin()) {
      assertThatThrownBy(() -> OutboxWriter.builder().build().append(connection, anEvent().build()))
          .isInstanceOf(MissingSchemaException.class)
          .hasMessageContainingAll("schema/migrations/outbox", "oneTable()");
      connection.commit();
    }

    assertThat(database.relayed()).isEmpty();
  }

  @Test
  void should_write_to_a_table_with_an_odd_name_and_a_position_of_its_own() throws SQLException {
    database.execute(
        """
        ALTER TABLE outbox ADD position bigserial; GRANT USAGE ON outbox_position_seq TO PUBLIC;
        ALTER TABLE outbox RENAME TO "It's \\ %s ""odd""?\"\
        """);
    OutboxWriter odd =
        OutboxWriter.builder().oneTable().table("\"It's \\ %s \"\"odd\"\"?\"").build();
    try (Connection connection = database.begin()) {
      odd.appendAll(connection, numbered(0, 1));
      odd.appendAll(connection, numbered(1, 3));
      connection.commit();
    }

    assertThat(relayedTypes()).containsExactly("0", "1", "2");
  }

  @Test
  void should_refuse_a_full_installations_table_and_accept_the_one_that_it_adopts()
      throws SQLException {
    try (Connection owner = database.beginAsOwner()) {
      for (int call = 0; call < 12; call++) { // so that the server keeps a plan
        writer.append(owner, anEvent().build());
      }
      TestDatabase.execute(owner, "CREATE SCHEMA full_one; SET search_path = full_one");
      owner.setAutoCommit(true);
      SchemaScripts.OUTBOX.apply(owner);
      owner.setAutoCommit(false);

      for (Route route : Route.values()) {
        for (int events : List.of(1, 2)) {
          assertThatThrownBy(() -> route.write(writer, owner, numbered(0, events)))
              .hasMessageContainingAll("belongs to a full installation", "remove oneTable()");
          owner.rollback();
        }
      }
      owner.setAutoCommit(true);
      TestDatabase.execute(owner, SchemaScripts.ADMIN.scripts().get(0).text()); // the roles
      TestDatabase.execute(owner, "CALL outbox_adopt('public.outbox', send_unpublished => true)");
    }
    database.execute(DROP_SLOT);

    try (Connection connection = database.begin()) {
      int next = 0;
      for (Route route : Route.values()) {
        route.write(writer, connection, numbered(next, next + 2));
        next += 2;
      }
      connection.commit();
    }
    assertThat(database.query("SELECT event_type FROM full_one.outbox ORDER BY position"))
        .containsExactlyElementsOf(types(0, 6));
    assertThat(database.query("SELECT id FROM public.outbox")).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("writesAndChanges")
  void should_refuse_a_write_that_has_waited_for_an_unlogged_partition(
      Route route, OutboxMode mode, boolean hasSlot, String change) throws Exception {
    partitionByType();
    database.execute(
        """
        CREATE TABLE second PARTITION OF outbox FOR VALUES IN ('1') PARTITION BY LIST (event_type);
        CREATE TABLE rest PARTITION OF second DEFAULT\
        """);
    if (!hasSlot) {
      database.execute(DROP_SLOT);
    }
    OutboxWriter ofMode = OutboxWriter.builder().oneTable().mode(mode).build();
    try (Connection service = database.begin();
        Connection owner = database.beginAsOwner()) {
      TestDatabase.execute(owner, change);
      FutureTask<Void> write =
          new FutureTask<>(() -> {
            route.write(ofMode, service, numbered(0, 2));
            return null;
          });
      new Thread(write).start();
      await().until(() -> !database.query(WAITING_FOR_PARTITION).isEmpty());
      owner.commit();

      assertThatThrownBy(write::get).hasMessageContaining("unlogged partition");
    }
  }

  static Stream<Arguments> writesAndChanges() {
    String alter = "ALTER TABLE rest SET UNLOGGED";
    String create = "CREATE UNLOGGED TABLE newer PARTITION OF second FOR VALUES IN ('1')";
    return Stream.of(Route.values())
        .flatMap(route ->
            Stream.of(
                arguments(route, OutboxMode.TRANSIENT, true, alter),
                arguments(route, OutboxMode.TRANSIENT, true, create),
                arguments(route, OutboxMode.RETAINED, true, alter),
                arguments(route, OutboxMode.RETAINED, true, create),
                arguments(route, OutboxMode.RETAINED, false, alter)));
  }

  @ParameterizedTest
  @EnumSource(names = {"TRANSIENT", "RETAINED"})
  void should_refuse_an_unlogged_partition_that_is_newer_than_the_snapshot(OutboxMode mode)
      throws SQLException {
    partitionByType();
    OutboxWriter ofMode = OutboxWriter.builder().oneTable().mode(mode).build();
    try (Connection service = database.begin()) {
      TestDatabase.execute(service, "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT 1");
      database.execute("CREATE UNLOGGED TABLE second PARTITION OF outbox FOR VALUES IN ('1')");

      assertThatThrownBy(() -> ofMode.appendAll(service, numbered(1, 2)))
          .hasMessageContaining("unlogged partition");
    }
  }

  @ParameterizedTest
  @MethodSource("routesAndModes")
  void should_refuse_only_the_writes_to_a_partition_that_is_being_detached(
      Route route, OutboxMode mode) throws Exception {
    partitionByType();
    database.execute("CREATE TABLE second PARTITION OF outbox FOR VALUES IN ('1')");
    OutboxWriter ofMode = OutboxWriter.builder().oneTable().mode(mode).build();
    FutureTask<Void> detach = detachSecond();
    try (Connection service = database.begin()) {
      TestDatabase.execute(service, "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ");
      route.write(ofMode, service, numbered(0, 1));
      new Thread(detach).start();
      await()
          .until(
              () -> !database.query("SELECT 1 FROM pg_inherits WHERE inhdetachpending").isEmpty());
      route.write(ofMode, service, numbered(0, 1));

      assertThatThrownBy(() -> route.write(ofMode, service, numbered(1, 2)))
          .hasMessageContaining("being detached");
    }
    detach.get();
  }

  @Test
  void should_refuse_a_write_that_has_waited_until_its_partition_was_detached() throws Exception {
    partitionByType();
    database.execute("CREATE TABLE second PARTITION OF outbox FOR VALUES IN ('1')");
    OutboxWriter retaining = OutboxWriter.builder().oneTable().mode(OutboxMode.RETAINED).build();
    String waiting = "SELECT pid FROM pg_locks WHERE relation = 'second'::regclass AND NOT granted";
    FutureTask<Void> detach = detachSecond();
    try (Connection service = database.begin();
        Connection reader = database.beginAsOwner()) {
      TestDatabase.execute(service, "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT 1");
      TestDatabase.execute(reader, "LOCK second IN ACCESS SHARE MODE");
      new Thread(detach).start();
      await().until(() -> database.query(waiting).size() == 1);
      FutureTask<Void> write =
          new FutureTask<>(() -> {
            retaining.appendAll(service, numbered(1, 2));
            return null;
          });
      new Thread(write).start();
      await().until(() -> database.query(waiting).size() == 2);
      reader.commit();

      assertThatThrownBy(write::get).hasMessageContaining("being detached");
    }
    detach.get();
  }

  private static FutureTask<Void> detachSecond() {
    return new FutureTask<>(() -> {
      database.execute("ALTER TABLE outbox DETACH PARTITION second CONCURRENTLY");
      return null;
    });
  }

  static Stream<Arguments> routesAndModes() {
    return Stream.of(Route.values())
        .flatMap(route ->
            Stream.of(OutboxMode.TRANSIENT, OutboxMode.RETAINED)
                .map(mode -> arguments(route, mode)));
  }

  @Test
  void should_name_no_function_of_the_full_installation_when_a_partition_is_missing()
      throws SQLException {
    partitionByType();
    try (Connection service = database.begin()) {
      assertThatThrownBy(() -> writer.appendAll(service, numbered(1, 2)))
          .isInstanceOf(RefusedByTableException.class)
          .hasMessageContaining("create a partition")
          .hasMessageNotContaining("outbox_create_partitions");
    }
  }

  /** Replaces the outbox by a published table with one partition, for the event type 0. */
  private static void partitionByType() throws SQLException {
    database.execute(
        """
        ALTER TABLE outbox RENAME TO template;
        CREATE TABLE outbox (LIKE template INCLUDING DEFAULTS) PARTITION BY LIST (event_type);
        DROP TABLE template;
        CREATE TABLE first PARTITION OF outbox FOR VALUES IN ('0');
        GRANT INSERT, DELETE, SELECT (id) ON outbox TO %s;
        ALTER PUBLICATION outbox SET (publish_via_partition_root = true);
        ALTER PUBLICATION outbox ADD TABLE outbox\
        """
            .formatted(database.service()));
  }

  @Test
  void should_plan_no_catalog_scan_for_a_plain_table() throws SQLException {
    try (Connection connection = database.begin()) {
      assertPlansNoScan(connection);
    }
  }

  @Test
  @Tag("extended")
  void should_write_without_a_catalog_scan_on_the_oldest_postgresql() throws Exception {
    try (WorkFolder folder = WorkFolder.create();
        PostgresServer server = PostgresServer.builder().major(14).start(folder);
        Connection connection = server.connect()) {
      connection.setAutoCommit(false);
      TestDatabase.execute(connection, OneTableDatabase.script("CURRENT_USER"));

      assertPlansNoScan(connection);
      for (Route route : Route.values()) {
        route.write(writer, connection, numbered(0, 2));
      }
      TestDatabase.execute(
          connection, "ALTER TABLE outbox ADD position bigint GENERATED ALWAYS AS IDENTITY");
      assertThatThrownBy(() -> writer.append(connection, anEvent().build()))
          .hasMessageContaining("belongs to a full installation");
    }
  }

  private static void assertPlansNoScan(Connection connection) throws SQLException {
    String insert =
        new OneTableSql(TableName.parse("outbox"), SlotCheck.SAME_NAME, false)
            .forOneEvent()
            .insert();

    assertThat(TestDatabase.query(connection, "EXPLAIN (COSTS OFF) " + insert.replace("?", "NULL")))
        .containsExactly("Insert on outbox", "  ->  Result");
  }

  /** Hides that the driver is pgjdbc, and fails if a text contains several statements. */
  private static Connection withOneStatementAtATime(Connection driver) {
    return (Connection)
        Proxy.newProxyInstance(
            Connection.class.getClassLoader(),
            new Class<?>[] {Connection.class},
            (proxy, method, arguments) -> {
              if (method.getName().equals("isWrapperFor")) {
                return false;
              }
              if (method.getName().equals("prepareStatement")) {
                String withoutLiterals = ((String) arguments[0]).replaceAll("'[^']*'", "");
                assertThat(withoutLiterals).doesNotContain(";");
              }
              try {
                return method.invoke(driver, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }

  private static List<OutboxEvent> numbered(int from, int to) {
    return types(from, to).stream().map(type -> anEvent().eventType(type).build()).toList();
  }

  private static List<String> types(int from, int to) {
    return IntStream.range(from, to).mapToObj(Integer::toString).toList();
  }

  private static List<String> relayedTypes() throws SQLException {
    return database.relayed().stream().map(DecodedEvent::eventType).toList();
  }
}
