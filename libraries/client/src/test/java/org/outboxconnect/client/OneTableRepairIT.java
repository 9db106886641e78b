package org.outboxconnect.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.outboxconnect.client.TestEvents.anEvent;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.client.DecodedChange.DecodedEvent;
import org.outboxconnect.contract.internal.postgresql.GapNotes;
import org.outboxconnect.contract.internal.postgresql.OneTable;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.postgres.PostgresServerBuilder;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.testing.RequiredTool;

/**
 * The packaged repair of the one-table setup, run by an owner that is no superuser. On PostgreSQL
 * 17.4, a slot can keep an outdated view of a publication.
 */
@RequiredTool("postgres-17.4")
@Tag("extended")
@ParameterizedClass
@ValueSource(strings = {"14", "17.4", "19"})
class OneTableRepairIT {

  private static final String DROP_SLOT = "SELECT pg_drop_replication_slot('outbox')";
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private static final WorkFolder FOLDER = WorkFolder.create();
  private static final Map<String, PostgresServer> SERVERS = new HashMap<>();
  private static final AtomicInteger DATABASES = new AtomicInteger();

  @RegisterExtension final CapturedLog log = new CapturedLog();

  private final OutboxWriter writer = OutboxWriter.builder().oneTable().build();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final String database = "shop_" + DATABASES.incrementAndGet();
  private final PostgresServer server;

  OneTableRepairIT(String version) {
    server = SERVERS.computeIfAbsent(version, OneTableRepairIT::start);
  }

  private static PostgresServer start(String version) {
    PostgresServerBuilder builder = PostgresServer.builder().setting("autovacuum_naptime", "1s");
    PostgresServer server =
        (version.contains(".")
                ? builder.installed(version)
                : builder.major(Integer.parseInt(version)))
            .start(FOLDER);
    try (Connection superuser = server.connect()) {
      TestDatabase.execute(
          superuser,
          """
          CREATE ROLE owner LOGIN REPLICATION PASSWORD 'secret'; CREATE ROLE my_service LOGIN PASSWORD 'secret';
          CREATE ROLE deputy LOGIN PASSWORD 'secret' IN ROLE owner\
          """);
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
    return server;
  }

  @BeforeEach
  void setUp() throws Exception {
    try (Connection superuser = server.connect()) {
      TestDatabase.execute(superuser, "CREATE DATABASE %s OWNER owner".formatted(database));
    }
    run(OneTableDatabase.file("outbox.sql"));
  }

  @AfterEach
  void dropSlots() throws SQLException {
    threads.shutdownNow();
    run("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots");
  }

  @AfterAll
  static void stopServers() {
    SERVERS.values().forEach(PostgresServer::close);
    FOLDER.close();
  }

  @Test
  void should_set_up_without_a_gap_and_then_change_nothing() throws Exception {
    write(writer, 0, 3);
    repair();
    String before = state();
    repair();

    assertThat(state()).isEqualTo(before);
    assertThat(comment()).isNull();
    assertThat(relayedTypes()).isEqualTo(numbers(3));
    assertThat(one("SELECT to_jsonb(slot) ->> 'failover' FROM pg_replication_slots AS slot"))
        .isEqualTo(server.major() < 17 ? null : "true");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          READ COMMITTED  | SELECT pg_drop_replication_slot('outbox')
          REPEATABLE READ | SELECT pg_drop_replication_slot('outbox')
          SERIALIZABLE    | SELECT pg_drop_replication_slot('outbox')
          READ COMMITTED  | ALTER PUBLICATION outbox DROP TABLE outbox
          REPEATABLE READ | ALTER PUBLICATION outbox SET (publish = 'truncate')
          READ COMMITTED  | DROP PUBLICATION outbox
          """)
  void should_lose_and_reorder_nothing_beside_four_writers_and_a_second_repair(
      String isolation, String fault) throws Exception {
    repair();
    run(
        "ALTER DATABASE %s SET default_transaction_isolation = '%s'"
            .formatted(database, isolation));
    run(fault);
    try (BusyWriters writers = new BusyWriters(writer, () -> connect("my_service"))) {
      writers.awaitProgress();
      assertThat(stayed()).isPositive();

      Future<?> second = startRepair();
      repair();
      second.get();
      writers.awaitProgress();
      writers.stop();

      boolean mayRepeat = !isolation.equals("READ COMMITTED");
      writers.assertCommitted(mayRepeat ? relayed().stream().distinct().toList() : relayed());
    }
    assertThat(one("SELECT count(*) FROM outbox")).isEqualTo("0");
    assertThat(hasGap()).isTrue();
  }

  @Test
  void should_send_a_large_backlog_in_order_while_a_service_writes() throws Exception {
    write(writer, 0, 25_000);
    Future<?> repair = startRepair();
    int next = 25_000;
    while (!repair.isDone()) {
      write(writer, next, ++next);
    }
    repair.get();

    assertThat(relayedTypes()).isEqualTo(numbers(next));
    assertThat(stayed()).isZero();
  }

  @Test
  void should_keep_a_slot_that_is_older_than_the_publication_but_readable() throws Exception {
    repair();
    write(writer, 0, 2);
    run("DROP PUBLICATION outbox");
    repair();
    write(writer, 2, 3);

    assertThat(relayedTypes()).isEqualTo(numbers(3));
  }

  @Test
  void should_note_a_gap_if_the_table_left_the_publication_during_a_write() throws Exception {
    repair();
    try (Connection open = connect("my_service")) {
      open.setAutoCommit(false);
      writer.append(open, anEvent().eventType("0").build());
      run("ALTER PUBLICATION outbox DROP TABLE outbox");
      write(writer, 1, 2);
      open.commit();
    }

    repair();

    assertThat(relayedTypes()).as("PostgreSQL skips the open transaction").containsExactly("1");
    assertThat(hasGap()).isTrue();
  }

  @Test
  void should_note_no_gap_for_a_new_table_and_name_one_whose_rows_have_stayed() throws Exception {
    repair();
    run(
        "CREATE TABLE second (LIKE outbox INCLUDING ALL)",
        "SET outbox.table_name = 'second'",
        OneTableDatabase.file("repair.sql"));
    assertThat(hasGap()).isFalse();
    run(
        "DROP TABLE second",
        "CREATE TABLE second (LIKE outbox INCLUDING ALL)",
        "GRANT ALL ON second TO my_service");
    write(OutboxWriter.builder().oneTable().table("second").build(), 0, 1);

    try (Connection owner = connect("owner");
        Statement statement = owner.createStatement()) {
      statement.execute(OneTableDatabase.file("repair.sql"));
      assertThat((Throwable) statement.getWarnings())
          .hasMessageContaining("also stayed in table second");
    }
  }

  @Test
  void should_restore_inserts_beside_an_older_transaction_on_another_table() throws Exception {
    repair();
    run("CREATE TABLE orders (id int)", "ALTER PUBLICATION outbox SET (publish = 'truncate')");
    write(writer, 0, 1);
    try (Connection turn = connect("owner");
        Connection older = connect("owner")) {
      older.setAutoCommit(false);
      TestDatabase.execute(older, "INSERT INTO orders VALUES (1)");
      // The repair takes this lock for each step, so the older transaction commits between two.
      String lock = "(hashtextextended('Outbox Connect: publication outbox', 0))";
      turn.setAutoCommit(false);
      TestDatabase.execute(turn, "LOCK outbox IN ROW EXCLUSIVE MODE");
      Future<?> repair = startRepair();
      await()
          .atMost(PATIENCE)
          .until(() -> !all("SELECT 1 FROM pg_locks WHERE NOT granted").isEmpty());
      Future<?> between =
          threads.submit(() -> {
            try (Connection waiting = connect("owner")) {
              do {
                TestDatabase.execute(
                    waiting, "SELECT pg_advisory_unlock_all(), pg_advisory_lock" + lock);
              } while (!"t".equals(one("SELECT pubinsert FROM pg_publication")));
              older.commit();
            }
            return null;
          });
      turn.commit();
      between.get();
      repair.get();
    }
    write(writer, 1, 2);

    assertThat(relayedTypes()).isEqualTo(numbers(2));
  }

  @Test
  void should_send_the_rows_of_a_table_that_was_added_by_hand_during_a_write() throws Exception {
    repair();
    run("ALTER PUBLICATION outbox DROP TABLE outbox");
    try (Connection open = connect("my_service")) {
      open.setAutoCommit(false);
      writer.append(open, anEvent().eventType("0").build());
      run("ALTER PUBLICATION outbox ADD TABLE outbox");
      open.commit();
    }

    repair();
    write(writer, 1, 2);

    assertThat(relayedTypes()).isEqualTo(numbers(2));
  }

  @Test
  void should_not_repeat_a_row_that_an_older_snapshot_kept_although_it_was_carried()
      throws Exception {
    assumeTrue(server.major() != 17, "on 17.4, the repair cannot prove that the row was carried");
    repair();
    run("ALTER PUBLICATION outbox DROP TABLE outbox");
    try (Connection older = connect("owner")) {
      older.setAutoCommit(false);
      older.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
      TestDatabase.execute(older, "SELECT FROM pg_publication_rel");
      Future<?> repair = startRepair();
      await().atMost(PATIENCE).until(() -> !all("SELECT 1 FROM pg_publication_rel").isEmpty());
      writer.append(older, anEvent().eventType("0").build());
      assertThat(TestDatabase.query(older, "SELECT id FROM outbox")).hasSize(1);
      older.commit();
      write(writer, 1, 2);
      repair.get();
    }

    assertThat(relayedTypes()).containsExactly("0", "0", "1");
    assertThat(stayed()).isZero();
  }

  @Test
  void should_get_past_a_slow_autovacuum() throws Exception {
    run(
        "ALTER TABLE outbox SET (autovacuum_vacuum_cost_delay = 100, autovacuum_vacuum_cost_limit = 1)");
    write(writer, 0, 20_000);
    await()
        .atMost(PATIENCE)
        .until(() ->
            !all("SELECT 1 FROM pg_locks WHERE relation = 'outbox'::regclass AND mode = 'ShareUpdateExclusiveLock'")
                .isEmpty());

    repair();

    assertThat(stayed()).isZero();
  }

  @Test
  void should_replace_an_invalidated_slot_and_note_a_gap_until_it_is_acknowledged()
      throws Exception {
    repair();
    run("COMMENT ON PUBLICATION outbox IS 'It''s ours'");
    server.set("max_slot_wal_keep_size", "1MB");
    try (Connection superuser = server.connect()) {
      while (!"lost".equals(one("SELECT wal_status FROM pg_replication_slots"))) {
        TestDatabase.execute(superuser, "SELECT pg_switch_wal(); CHECKPOINT");
      }
    } finally {
      server.set("max_slot_wal_keep_size", "-1");
    }
    write(writer, 0, 2);
    assertThat(log.lines()).singleElement().asString().contains("invalidated the slot");

    repair();
    assertThat(relayedTypes()).isEqualTo(numbers(2));
    assertThat(hasGap()).isTrue();
    String acknowledge = OneTableDatabase.file("acknowledge.sql");
    assertThatThrownBy(() -> run(acknowledge)).hasMessageContaining("outbox.gap_until");
    run("SET outbox.gap_until = '2020-01-01Z'", acknowledge);
    assertThat(hasGap()).as("a gap after the acknowledged period").isTrue();
    run("SET outbox.gap_until = 'now'", acknowledge);

    assertThat(hasGap()).isFalse();
    assertThat(comment()).startsWith("It's ours\n").hasLineCount(4);
  }

  @Test
  void should_report_only_the_new_slot_on_its_first_run() throws Exception {
    try (Connection owner = connect("owner");
        Statement statement = owner.createStatement()) {
      statement.execute(OneTableDatabase.file("repair.sql"));

      assertThat((Iterable<Throwable>) statement.getWarnings())
          .extracting(Throwable::getMessage)
          .satisfiesExactly(
              first -> assertThat(first).startsWith("Creating slot outbox."),
              last -> assertThat(last).endsWith("carry the events of outbox."));
    }
  }

  @ParameterizedTest
  @CsvSource({"true, true", "false, true", "true, false"})
  void should_make_writers_keep_their_rows_while_the_slots_wal_is_missing(
      boolean restoresFile, boolean hasRoomForCopy) throws Exception {
    repair();
    write(writer, 0, 2);
    if (!hasRoomForCopy) {
      run(
          """
          SELECT pg_create_physical_replication_slot('other_' || n)
          FROM generate_series(2, current_setting('max_replication_slots')::int) AS n\
          """);
    }
    Path file = slotsOldestWalFile();
    Path archived = Files.move(file, file.getParent().resolveSibling(file.getFileName()));

    assertThatThrownBy(this::repair)
        .hasMessageContainingAll(
            file.getFileName().toString(), "Restore", "pg_drop_replication_slot('outbox')");
    write(writer, 2, 4);
    assertThat(stayed()).isEqualTo(2);
    assertThatThrownBy(this::repair).hasMessageContaining("cannot be read");

    if (restoresFile) {
      Files.move(archived, file);
    } else {
      Files.delete(archived);
      run(DROP_SLOT);
    }
    repair();
    write(writer, 4, 5);

    assertThat(relayedTypes()).isEqualTo(numbers(5).subList(restoresFile ? 0 : 2, 5));
    assertThat(hasGap()).isTrue();
  }

  /** Returns the first file that the slot needs, once only the slot needs it. */
  private Path slotsOldestWalFile() throws SQLException {
    try (Connection superuser = server.connect()) {
      TestDatabase.execute(superuser, "SELECT pg_switch_wal(); CHECKPOINT");
      String file =
          "SELECT current_setting('data_directory') || '/pg_wal/' || pg_walfile_name(restart_lsn) FROM pg_replication_slots WHERE slot_name = 'outbox'";
      return Path.of(TestDatabase.query(superuser, file).get(0));
    }
  }

  @Test
  void should_refuse_a_two_phase_slot_and_name_a_remedy_that_keeps_its_events() throws Exception {
    run("SELECT pg_create_logical_replication_slot('outbox', 'pgoutput', false, true)");
    write(writer, 0, 2);

    String refusal = catchThrowable(this::repair).getMessage();
    assertThat(refusal).contains("two_phase");
    run(refusal.substring(refusal.indexOf("SELECT"), refusal.indexOf(';')));
    repair();

    assertThat(all("SELECT two_phase FROM pg_replication_slots WHERE NOT temporary"))
        .containsExactly("f");
    assertThat(relayedTypes()).isEqualTo(numbers(2));
    assertThat(hasGap()).isFalse();
  }

  @Test
  void should_restore_every_table_after_it_was_killed_while_creating_the_slot() throws Exception {
    run("CREATE SCHEMA \"It's\"; SET search_path = \"It's\"", OneTableDatabase.file("outbox.sql"));
    repair();
    run(DROP_SLOT);
    write(writer, 0, 1);
    write(OutboxWriter.builder().oneTable().table("It's.outbox").build(), 1, 2);

    try (Connection blocker = connect("owner");
        Connection superuser = server.connect()) {
      blocker.setAutoCommit(false);
      TestDatabase.execute(blocker, "SELECT pg_current_xact_id()");
      Future<?> killed = startRepair();
      await().atMost(PATIENCE).until(() -> !all("SELECT 1 FROM pg_replication_slots").isEmpty());
      write(writer, 2, 3);
      TestDatabase.execute(
          superuser, "SELECT pg_terminate_backend(active_pid, 30000) FROM pg_replication_slots");
      assertThatThrownBy(killed::get).hasCauseInstanceOf(SQLException.class);
      assertThat(all("SELECT tablename FROM pg_publication_tables")).isEmpty();
    }
    repair();

    assertThat(relayedTypes()).containsExactly("0", "2", "1");
    assertThat(all("SELECT tablename FROM pg_publication_tables")).hasSize(2);
    assertThat(comment()).doesNotContain("in progress");
    assertThat(hasGap()).isTrue();
  }

  @Test
  void should_let_others_write_while_it_waits_for_an_open_transaction() throws Exception {
    repair();
    run("ALTER PUBLICATION outbox DROP TABLE outbox");
    try (Connection open = connect("my_service")) {
      open.setAutoCommit(false);
      writer.append(open, anEvent().eventType("0").build());
      Future<?> repair = startRepair();
      await()
          .atMost(PATIENCE)
          .until(() -> !all("SELECT pid FROM pg_locks WHERE NOT granted").isEmpty());
      write(writer, 1, 2);
      assertThat(repair).isNotDone();
      open.commit();
      repair.get();
    }

    assertThat(relayedTypes()).isEqualTo(numbers(2));
  }

  @Test
  void should_keep_a_column_list_and_remove_a_row_filter() throws Exception {
    repair();
    if (server.major() > 14) {
      run(
          "ALTER PUBLICATION outbox SET TABLE outbox (id, aggregate_type, aggregate_id, event_type, payload, headers) WHERE (id IS NULL)");
      write(writer, 0, 2);
      repair();

      assertThat(relayedTypes()).isEqualTo(numbers(2));
      assertThat(one("SELECT cardinality(attnames) FROM pg_publication_tables")).isEqualTo("6");
    }
  }

  @Test
  void should_refuse_to_write_while_a_partition_is_unlogged() throws Exception {
    run(
        """
        ALTER TABLE outbox RENAME TO template;
        CREATE TABLE outbox (LIKE template INCLUDING ALL) PARTITION BY HASH (id);
        DROP TABLE template;
        CREATE TABLE even PARTITION OF outbox FOR VALUES WITH (MODULUS 2, REMAINDER 0);
        CREATE TABLE odd PARTITION OF outbox FOR VALUES WITH (MODULUS 2, REMAINDER 1) PARTITION BY HASH (id);
        CREATE TABLE "Odd rows" PARTITION OF odd FOR VALUES WITH (MODULUS 1, REMAINDER 0);
        GRANT INSERT, DELETE, SELECT (id) ON outbox TO my_service;
        ALTER PUBLICATION outbox SET (publish_via_partition_root = true)\
        """);
    repair();
    write(writer, 0, 40);
    assertThat(stayed()).isZero();
    assertThat(relayedTypes()).isEqualTo(numbers(40));

    OutboxWriter retaining = OutboxWriter.builder().oneTable().mode(OutboxMode.RETAINED).build();
    try (Connection earlier = connect("my_service")) {
      earlier.setAutoCommit(false);
      TestDatabase.execute(earlier, "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT 1");
      run("ALTER TABLE \"Odd rows\" SET UNLOGGED");

      assertThatThrownBy(() -> writer.append(earlier, anEvent().build()))
          .isInstanceOf(OutboxException.class)
          .hasMessageContainingAll("unlogged partition", "SET LOGGED");
    }
    assertThatThrownBy(() -> write(retaining, 0, 2)).hasMessageContaining("unlogged partition");
    assertThatThrownBy(this::repair).hasMessageContaining("ALTER TABLE \"Odd rows\" SET LOGGED");
    run("ALTER TABLE \"Odd rows\" SET LOGGED");
    write(writer, 0, 40);
    assertThat(relayedTypes()).isEqualTo(numbers(40));

    run(DROP_SLOT, "ALTER TABLE even SET UNLOGGED");
    assertThatThrownBy(() -> write(writer, 0, 2)).hasMessageContaining("unlogged partition");
  }

  @Test
  void should_serve_a_second_service_without_touching_the_first() throws Exception {
    String billing = "SET search_path = billing; SET outbox.publication_name = 'billing'";
    String repair = OneTableDatabase.file("repair.sql");
    run("CREATE SCHEMA billing", billing, OneTableDatabase.file("outbox.sql"), repair);
    run("ALTER PUBLICATION billing DROP TABLE billing.outbox");
    write(OutboxWriter.builder().oneTable().table("billing.outbox").build(), 0, 2);

    assertThatThrownBy(() -> run("SET outbox.publication_name = 'billing'", repair))
        .hasMessageContainingAll("Found no table", "outbox.table_name");
    assertThatThrownBy(() -> run("SET outbox.table_name = 'billing.outbox'", repair))
        .hasMessageContainingAll("another service", "outbox.publication_name");
    run(billing, repair);

    assertThat(all("SELECT pubname || ' ' || schemaname FROM pg_publication_tables"))
        .containsExactlyInAnyOrder("outbox public", "billing billing");
    try (Connection monitor = server.dataSource(database).getConnection()) {
      TestDatabase.execute(monitor, "SET ROLE pg_monitor");
      assertThat(TestDatabase.query(monitor, "SELECT published_at FROM billing.outbox")).isEmpty();
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          my_service | SELECT                                                 | does not own table
          deputy     | SELECT                                                 | also has REPLICATION
          owner      | SELECT pg_create_physical_replication_slot('outbox')   | not a permanent pgoutput slot
          owner      | ALTER TABLE outbox DROP headers                        | the columns of an outbox
          owner      | ALTER TABLE outbox ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY | Row-level security
          owner      | CREATE TRIGGER outbox_forward BEFORE UPDATE ON outbox FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger() | adopted
          """)
  void should_refuse_before_its_first_change(String role, String change, String reason)
      throws Exception {
    run(change);
    String before = state();
    String repair = OneTableDatabase.file("repair.sql");

    try (Connection connection = connect(role)) {
      assertThatThrownBy(() -> TestDatabase.execute(connection, repair))
          .hasMessageContaining(reason);
    }
    assertThat(state()).isEqualTo(before);
  }

  private void write(OutboxWriter with, int from, int to) throws SQLException {
    List<OutboxEvent> events = new ArrayList<>();
    IntStream.range(from, to).forEach(n -> events.add(anEvent().eventType("" + n).build()));
    try (Connection connection = connect("my_service")) {
      connection.setAutoCommit(false);
      with.appendAll(connection, events);
      connection.commit();
    }
  }

  private void repair() throws IOException, SQLException {
    run(OneTableDatabase.file("repair.sql"));
  }

  private Future<?> startRepair() {
    return threads.submit(() -> {
      repair();
      return null;
    });
  }

  /** The versions of the catalog rows that the repair can change, and the slot's position. */
  private String state() throws SQLException {
    return one(
        """
        SELECT concat(ARRAY(SELECT xmin FROM pg_publication), ARRAY(SELECT xmin FROM pg_publication_rel),
          ARRAY(SELECT xmin FROM pg_description WHERE classoid = 'pg_publication'::regclass),
          ARRAY(SELECT xmin FROM pg_attribute WHERE attrelid = 'outbox'::regclass),
          ARRAY(SELECT confirmed_flush_lsn FROM pg_replication_slots))\
        """);
  }

  private String comment() throws SQLException {
    return one("SELECT obj_description(oid, 'pg_publication') FROM pg_publication");
  }

  private boolean hasGap() throws SQLException {
    return GapNotes.of(comment()).unacknowledged(Optional.empty()).isPresent();
  }

  private int stayed() throws SQLException {
    return Integer.parseInt(one("SELECT count(*) FROM outbox WHERE " + OneTable.STAYED));
  }

  private List<DecodedEvent> relayed() throws SQLException {
    try (Connection owner = connect("owner")) {
      return DecodedChanges.take(owner, "outbox").stream().map(DecodedChange::event).toList();
    }
  }

  private List<String> relayedTypes() throws SQLException {
    return relayed().stream().map(DecodedEvent::eventType).toList();
  }

  private static List<String> numbers(int count) {
    return IntStream.range(0, count).mapToObj(Integer::toString).toList();
  }

  private void run(String... statements) throws SQLException {
    try (Connection owner = connect("owner")) {
      for (String sql : statements) {
        TestDatabase.execute(owner, sql);
      }
    }
  }

  private String one(String query) throws SQLException {
    return all(query).get(0);
  }

  private List<String> all(String query) throws SQLException {
    try (Connection owner = connect("owner")) {
      // Beside writers, a serializable query can be cancelled.
      owner.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
      return TestDatabase.query(owner, query);
    }
  }

  private Connection connect(String role) throws SQLException {
    return DriverManager.getConnection(server.jdbcUrl(database), role, "secret");
  }
}
