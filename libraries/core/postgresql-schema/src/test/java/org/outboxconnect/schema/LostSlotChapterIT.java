package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.schema.Event.anEvent;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.testing.RequiredTool;
import org.postgresql.PGConnection;

/** Runs the psql commands of docs/operations/slot-recovery.md in every state of the slot. */
@RequiredTool("psql")
@Tag("extended")
class LostSlotChapterIT {

  private static final Pattern SQL = Pattern.compile("^((?:DO|SELECT) .*;)$", Pattern.MULTILINE);
  private static final String DELETE_ROWS = "-c outbox.keep_rows=false";

  private TestDatabase database;

  @AfterEach
  void drop() throws SQLException {
    database.close();
  }

  @Test
  void should_keep_a_readable_slot() throws Exception {
    database = TestDatabase.withOutboxAndSlot(17);
    // A publication that is newer than the slot makes the procedure decode the backlog.
    database.run("ALTER PUBLICATION outbox SET (publish = 'insert')");
    List<String> events = List.of(write(), write());

    assertThat(recoverTwiceUnderLoad("is readable: kept")).isEqualTo(events);
  }

  @Test
  void should_keep_a_recreated_slot_and_resend_the_rows_that_it_never_saw() throws Exception {
    database = TestDatabase.withOutboxAndSlot(18);
    database.dropSlot();
    String fallback = write();
    database.run("SELECT pg_create_logical_replication_slot('outbox', 'pgoutput')");
    String inSlot = write();

    assertThat(recover(0, "")).contains("is readable: kept");

    assertThat(delivered()).containsExactly(inSlot, fallback);
    assertThat(database.texts("SELECT id FROM outbox")).containsExactly(fallback);
  }

  @Test
  void should_create_a_missing_slot() throws Exception {
    database = TestDatabase.withOutboxAndSlot(18);
    database.dropSlot();
    List<String> events = List.of(write(), write(), write());

    assertThat(recoverTwiceUnderLoad("is missing")).isEqualTo(events);
  }

  @ParameterizedTest
  @PostgresVersions
  void should_replace_an_invalidated_slot(int major) throws Exception {
    database = TestDatabase.withOutboxAndSlot(major);
    write(); // lost with the WAL
    LostSlot.lose(database);
    List<String> events = List.of(write(), write(), write());
    assertThatThrownBy(() -> SchemaScripts.ADMIN.apply(database.admin()))
        .hasMessageContainingAll("is lost", "slot-recovery.md");

    assertThat(recoverTwiceUnderLoad("was invalidated and has been dropped")).isEqualTo(events);
  }

  @ParameterizedTest
  @ValueSource(ints = {14, 17})
  void should_replace_an_undecodable_slot_and_save_its_events(int major) throws Exception {
    database = TestDatabase.withOutboxAndSlot(major);
    database.declareMessages();
    List<String> events = new ArrayList<>(List.of(write(), write("outbox_emit"), write()));
    database.run(
        "SELECT pg_logical_emit_message(true, 'outbox.public.outbox', 'not an event')",
        "DROP PUBLICATION outbox");
    events.add(write());
    assertUndecodable();

    assertThat(recoverTwiceUnderLoad("undecodable without publication")).isEqualTo(events);
  }

  @ParameterizedTest
  @ValueSource(ints = {14, 17})
  void should_save_the_events_on_both_sides_of_a_recreated_publication(int major) throws Exception {
    database = TestDatabase.withOutboxAndSlot(major);
    String before = write();
    database.run("DROP PUBLICATION outbox");
    List<String> fallback = List.of(write(), write());
    database.run("CREATE PUBLICATION outbox FOR TABLE outbox WITH (publish = 'insert')");
    String after = UUID.randomUUID().toString(); // as the functions of V4 wrote it
    anEvent().withId(UUID.fromString(after)).insert(database.admin());
    database.run("DELETE FROM outbox WHERE id = '%s'".formatted(after));
    assertUndecodable();

    assertThat(recoverTwiceUnderLoad("was undecodable: advanced"))
        .containsExactly(after, before, fallback.get(0), fallback.get(1));
  }

  @Test
  void should_keep_every_row_until_the_slot_is_proven_decodable() throws Exception {
    database = TestDatabase.withOutboxAndSlot(17);
    Connection admin = database.admin();
    CdcRelay.register(admin);
    Event.numbered(admin, "outbox_write", 0);
    database.run("DROP PUBLICATION outbox");
    Event.numbered(admin, "outbox_write", 1, 2, 3, 4, 5);
    SchemaScripts.ADMIN.apply(admin);
    assertThatThrownBy(() -> database.run("SELECT outbox_resend(false)"))
        .hasMessageContaining("may be undecodable");
    Event.numbered(admin, "outbox_write", 6, 7, 8, 9, 10);
    assertUndecodable();
    database.run("SELECT outbox_cdc_undecodable('outbox')");
    assertThat(database.texts("SELECT fallback_rows, problem FROM outbox_status").get(0))
        .startsWith("10|")
        .contains("is undecodable");

    new Shell(database.server(), database.name())
        .bash(Readme.commands("slot-recovery.md", "## The SQL files").get(0));

    assertThat(database.texts("SELECT kind FROM outbox_cdc_check('outbox', 'outbox')"))
        .containsExactlyInAnyOrder("heartbeat", "outbox", "gap");
    assertThat(CdcRelay.publishFallbackRows(admin))
        .containsExactly("0", "1", "2", "3", "4", "5", "6", "7", "8", "9", "10");
    String later = write();
    assertThat(delivered()).endsWith(later);
    assertThat(database.texts("SELECT id FROM outbox")).isEmpty();
  }

  @Test
  void should_keep_the_slot_when_PostgreSQL_18_skips_a_missing_publication() throws Exception {
    database = TestDatabase.withOutboxAndSlot(18);
    String before = write();
    database.run("DROP PUBLICATION outbox");
    String fallback = write();

    assertThat(recoverTwiceUnderLoad("is readable: kept")).containsExactly(before, fallback);
  }

  @Test
  void should_repair_only_the_broken_shard_and_restore_events_unchanged() throws Exception {
    database = TestDatabase.withOutbox(17);
    database.run(
        "SELECT outbox_create('public', 'outbox', 'my_slot', 'my_publication', 2)",
        "SET outbox.slot_name = my_slot",
        "SET outbox.publication_name = my_publication");
    Shards.make(database, 2);
    database.run(
        "SELECT outbox_write('order', n::text, 'Größe', '{\"n\": 1.50}', '{\"a\": \"b\"}')"
            + " FROM generate_series(1, 20) AS n",
        "SELECT pg_copy_logical_replication_slot('my_slot_2_0', 'expected_0')",
        "SELECT pg_copy_logical_replication_slot('my_slot_2_1', 'expected_1')",
        "DROP PUBLICATION my_publication_2_1");
    List<List<Map<String, String>>> expected =
        List.of(shard("expected_0", 0), shard("expected_1", 1));

    String output = recover(0, "");

    assertThat(output).contains("\"my_slot_2_0\" is readable", "\"my_slot_2_1\" is undecodable");
    assertThat(shard("my_slot_2_0", 0)).isNotEmpty().isEqualTo(expected.get(0));
    assertThat(shard("my_slot_2_1", 1)).isNotEmpty().isEqualTo(expected.get(1));
  }

  @Test
  void should_stop_and_keep_the_slot_when_it_cannot_be_checked() throws Exception {
    database = TestDatabase.withOutboxAndSlot(17);
    String event = write();
    assertThat(recover(3, "-c outbox.publication_name=typo")).contains("does not write to slot");
    database.run("ALTER PUBLICATION outbox SET (publish = 'insert')"); // calls for a check
    try (Connection relay = replicationConnection()) {
      relay
          .unwrap(PGConnection.class)
          .getCopyAPI()
          .copyDual(
              "START_REPLICATION SLOT outbox LOGICAL 0/0"
                  + " (proto_version '1', publication_names 'outbox')");
      Background.await(database, "SELECT 1 FROM pg_replication_slots WHERE active");
      assertThat(recover(3, "-c outbox.recovery_timeout=0")).contains("is still in use");
      // This is what makes OutboxCdcSource release the slot.
      assertThat(database.texts("SELECT kind FROM outbox_cdc_check('outbox', 'outbox')"))
          .containsExactly("slot.name");
    }
    Background.await(database, "SELECT 1 FROM pg_replication_slots WHERE NOT active");
    database.run("DROP PUBLICATION outbox");

    assertThat(recover(3, "-c role=outbox_owner")).contains("permission denied");
    try (Connection open = database.connect()) {
      Sql.run(open, "BEGIN", "SELECT pg_current_xact_id()");
      assertThat(recover(3, "-c outbox.recovery_timeout=0")).contains("is open");
    }

    recover(0, DELETE_ROWS);
    assertThat(delivered()).containsExactly(event);
  }

  @Test
  void should_create_no_slot_for_a_polling_outbox() throws Exception {
    database = TestDatabase.withOutbox(18);
    SchemaScripts.ROLES.apply(database.admin());
    String event = write();

    assertThat(recover(3, DELETE_ROWS)).contains("neither a slot nor a publication");

    assertThat(database.texts("SELECT outbox_relay_obstacle()").get(0)).contains("does not exist");
    assertThat(database.texts("SELECT id FROM outbox")).containsExactly(event);
  }

  @ParameterizedTest
  @PostgresVersions
  void should_clean_up_when_the_housekeeping_statements_are_run(int major) throws Exception {
    database = TestDatabase.withOutboxAndSlot(major);
    SchemaScripts.INBOX.apply(database.admin());
    database.run(
        "INSERT INTO inbox SELECT 'c', gen_random_uuid(), now() - n * interval '31 days'"
            + " FROM generate_series(0, 2) AS n",
        "INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload, created_at,"
            + " published_at) VALUES (gen_random_uuid(), 'Order', '42', 'OrderPlaced', '{}',"
            + " now() - interval '9 days', now() - interval '8 days')");
    anEvent().callOne(database.admin(), "outbox_append");
    List<String> statements = housekeepingStatements();
    assertThat(statements).hasSize(3);

    database.run(statements.toArray(String[]::new));
    DecodedInserts.next(database.admin());
    database.run(statements.toArray(String[]::new));

    assertThat(database.texts("SELECT published_at > created_at FROM outbox")).containsExactly("t");
    assertThat(database.texts("SELECT consumer FROM inbox")).hasSize(1);
  }

  /**
   * Runs the procedure twice beside a writer, and checks that all its events arrive. Returns the
   * other events that the slot delivers, in order and without duplicates.
   */
  private List<String> recoverTwiceUnderLoad(String expectedDecision) throws Exception {
    AtomicBoolean done = new AtomicBoolean();
    CompletableFuture<List<String>> writer =
        Background.run(
            () -> {
              List<String> ids = new ArrayList<>();
              try (Connection connection = database.connect()) {
                while (!done.get()) {
                  ids.add(anEvent().callOne(connection, "outbox_write").toString());
                  Sql.run(connection, "SELECT pg_sleep(0.002)");
                }
              }
              return ids;
            });
    try {
      Background.await(database, "SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'");
      assertThat(recover(0, DELETE_ROWS)).contains(expectedDecision);
      assertThat(recover(0, DELETE_ROWS)).contains("is readable: kept");
    } finally {
      done.set(true);
    }
    List<String> concurrent = writer.get();
    List<String> delivered = delivered();
    assertThat(delivered).containsAll(concurrent);
    assertThat(database.texts("SELECT id FROM outbox")).isEmpty();
    return delivered.stream().filter(id -> !concurrent.contains(id)).distinct().toList();
  }

  private String recover(int exitCode, String options) throws Exception {
    String commands = String.join("", Readme.commands("slot-recovery.md", "## The SQL files"));
    return new Shell(database.server(), database.name())
        .with("PGOPTIONS", options)
        .run(exitCode, List.of("bash", "-ec", commands));
  }

  private void assertUndecodable() {
    assertThatThrownBy(this::delivered)
        .hasMessageContaining("publication \"outbox\" does not exist");
  }

  private List<String> delivered() throws SQLException {
    return DecodedInserts.next(database.admin()).stream().map(row -> row.get("id")).toList();
  }

  /** Omits the positions, because a restored row gets a new one. */
  private List<Map<String, String>> shard(String slot, int shard) throws SQLException {
    List<Map<String, String>> rows =
        DecodedInserts.next(database.admin(), slot, "my_publication_2_" + shard);
    rows.forEach(row -> row.remove("position"));
    return rows;
  }

  private String write() throws SQLException {
    return write("outbox_write");
  }

  /** Uses a new session, which has not cached the state of the publication. */
  private String write(String function) throws SQLException {
    try (Connection connection = database.connect()) {
      return anEvent().callOne(connection, function).toString();
    }
  }

  private Connection replicationConnection() throws SQLException {
    Properties properties = new Properties();
    properties.setProperty("user", database.server().user());
    properties.setProperty("password", database.server().password());
    properties.setProperty("replication", "database");
    properties.setProperty("assumeMinServerVersion", "14");
    properties.setProperty("preferQueryMode", "simple");
    return DriverManager.getConnection(database.server().jdbcUrl(database.name()), properties);
  }

  private static List<String> housekeepingStatements() {
    return SQL.matcher(Readme.theBlock("docs/operations/housekeeping.md", "sql"))
        .results()
        .map(line -> line.group(1))
        .toList();
  }
}
