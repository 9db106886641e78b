package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.OutputStream;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.testing.RequiredTool;
import org.postgresql.ds.PGSimpleDataSource;

/** Upgrades beside a long transaction, while the server cancels any write that takes 2 seconds. */
@Tag("extended")
@RequiredTool("pg_dump")
class MigrationLocksIT {

  private static final Duration DEADLINE = Duration.ofMinutes(1);

  /** What a service and a consumer do. The two outboxes are locked one after the other. */
  private static final List<String> WRITES =
      List.of(
          "SELECT outbox_write('order', '1', 'Placed', '{}'), outbox_write('order', '1', 'Paid', '{}')",
          "SELECT second_append('order', '1', 'Placed', '{}')",
          """
          SELECT inbox_record('billing', ARRAY[gen_random_uuid()]);
          DELETE FROM inbox_parked WHERE consumer = 'billing'
          """);

  private static final String BLOCKED_MIGRATIONS =
      """
      SELECT migration.pid FROM pg_stat_activity AS migration, pg_stat_activity AS holder
      WHERE migration.application_name = 'migration' AND holder.application_name IN ('holder', 'pg_dump')
        AND migration.datname = current_database() AND holder.pid = ANY (pg_blocking_pids(migration.pid))
      """;

  enum Holder {
    PG_DUMP(""),
    READER("SELECT FROM second, inbox_parked"),
    WRITER("SELECT second_append('order', '2', 'Placed', '{}'); DELETE FROM inbox_parked"),
    /** The lock of VACUUM, ANALYZE and CREATE INDEX CONCURRENTLY. */
    MAINTENANCE("LOCK second, inbox IN SHARE UPDATE EXCLUSIVE MODE");

    private final String sql;

    Holder(String sql) {
      this.sql = sql;
    }
  }

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final AtomicBoolean writing = new AtomicBoolean(true);
  private final AtomicInteger writes = new AtomicInteger();
  private final List<Future<?>> writers = new ArrayList<>();
  private TestDatabase database;

  @BeforeEach
  void createDatabase() throws SQLException {
    database = TestDatabase.empty(14); // pg_dump refuses servers that are newer than itself
  }

  @AfterEach
  void dropDatabase() throws SQLException {
    writing.set(false);
    threads.shutdownNow();
    database.close();
  }

  /** Outbox V4 and inbox V5 are those of the first release. */
  @ParameterizedTest
  @CsvSource({
    "OUTBOX, 4, WRITER",
    "OUTBOX, 4, MAINTENANCE",
    "OUTBOX, 10, READER",
    "INBOX, 5, PG_DUMP"
  })
  void should_let_writes_pass_while_three_instances_wait_for_a_long_transaction(
      SchemaScripts part, int version, Holder holder) throws Exception {
    upgradeWithThreeInstances(part, version, holder);
  }

  @ParameterizedTest
  @CsvSource({
    "OUTBOX, 4, PG_DUMP",
    "OUTBOX, 10, PG_DUMP",
    "INBOX, 5, WRITER",
    "INBOX, 5, MAINTENANCE"
  })
  @Tag("soak")
  void should_let_writes_pass_beside_the_other_long_transactions(
      SchemaScripts part, int version, Holder holder) throws Exception {
    upgradeWithThreeInstances(part, version, holder);
  }

  @SuppressWarnings("try") // the holder only has to stay open
  private void upgradeWithThreeInstances(SchemaScripts part, int version, Holder holder)
      throws Exception {
    install(part == SchemaScripts.OUTBOX ? version : 4);
    List<Future<SchemaMigrator.Result>> instances;

    try (AutoCloseable held = hold(holder)) {
      startWriters();
      instances = List.of(migrate(part), migrate(part), migrate(part));
      awaitLongWait(instances);
      assertThat(instances).noneMatch(Future::isDone);
    }

    assertUpgraded(part, instances);
  }

  /** Outbox V11 is that of the second release. Later migrations may or may not have to wait. */
  @ParameterizedTest
  @CsvSource({"PG_DUMP", "WRITER"})
  @SuppressWarnings("try") // the holder only has to stay open
  void should_let_writes_pass_during_the_upgrade_from_the_second_release(Holder holder)
      throws Exception {
    install(11);
    List<Future<SchemaMigrator.Result>> instances;

    try (AutoCloseable held = hold(holder)) {
      startWriters();
      instances = List.of(migrate(SchemaScripts.OUTBOX));
      awaitLongWait(instances);
    }

    assertUpgraded(SchemaScripts.OUTBOX, instances);
  }

  @Test
  @SuppressWarnings("try") // the holder only has to stay open
  void should_continue_from_the_committed_version_when_a_run_was_cut_off() throws Exception {
    install(4);

    try (AutoCloseable held = hold(Holder.PG_DUMP)) {
      startWriters();
      Future<SchemaMigrator.Result> run = migrate(SchemaScripts.OUTBOX);
      database.run("SELECT pg_terminate_backend(%s)".formatted(awaitBlockedMigration()));

      assertThatThrownBy(run::get).hasMessageContainingAll("V11__", "version 10");
      assertThat(version(SchemaScripts.OUTBOX)).isEqualTo(10);
      awaitWrites();
    }

    Future<SchemaMigrator.Result> repeated = migrate(SchemaScripts.OUTBOX);
    assertUpgraded(SchemaScripts.OUTBOX, List.of(repeated));
    assertThat(repeated.get().from()).isEqualTo(10);
  }

  @Test
  void should_retry_a_migration_that_collides_with_a_grant() throws Exception {
    install(19);
    // Otherwise the migration could stop waiting just before the grant commits.
    database.run(
        "CREATE FUNCTION patient() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN SET LOCAL lock_timeout = 0; END'",
        "CREATE EVENT TRIGGER patient ON ddl_command_start EXECUTE FUNCTION patient()");
    try (Connection holder = database.connect()) {
      Sql.run(
          holder,
          "SET application_name = holder",
          "BEGIN",
          "GRANT EXECUTE ON FUNCTION outbox_beat TO pg_monitor");
      Future<SchemaMigrator.Result> run = migrate(SchemaScripts.OUTBOX);
      awaitBlockedMigration();
      Sql.run(holder, "COMMIT");

      assertThat(run.get().to()).isEqualTo(SchemaScripts.OUTBOX.scripts().size());
    }
  }

  /** Follows docs/operations/upgrading.md. */
  @Test
  @SuppressWarnings("try") // the holder only has to stay open
  void should_let_consumers_pass_when_flyway_has_a_lock_timeout() throws Exception {
    install(4);
    Flyway flyway =
        Flyway.configure()
            .dataSource(
                database.server().jdbcUrl(database.name()) + "?options=-c%20lock_timeout=500ms",
                database.server().user(),
                database.server().password())
            .locations("classpath:org/outboxconnect/schema/migrations/inbox")
            .baselineOnMigrate(true)
            .baselineVersion("5")
            .load();

    try (AutoCloseable held = hold(Holder.PG_DUMP)) {
      startWriters();
      assertThatThrownBy(flyway::migrate).hasMessageContaining("lock timeout");
      awaitWrites();
    }

    flyway.migrate();
    assertUpgraded(SchemaScripts.INBOX, List.of());
  }

  private void install(int outboxVersion) throws SQLException {
    for (SchemaScripts.Script script : SchemaScripts.OUTBOX.scripts().subList(0, outboxVersion)) {
      database.run(script.text());
    }
    for (SchemaScripts.Script script : SchemaScripts.INBOX.scripts().subList(0, 5)) {
      database.run(script.text());
    }
    database.run("SELECT outbox_create('public', 'second')");
  }

  private AutoCloseable hold(Holder holder) throws Exception {
    if (holder == Holder.PG_DUMP) {
      return startDump();
    }
    Connection connection = database.connect();
    Sql.run(connection, "SET application_name = holder", "BEGIN", holder.sql);
    return connection;
  }

  /** The dump keeps its locks until its output is read, because that exceeds the pipe's buffer. */
  private AutoCloseable startDump() throws Exception {
    database.run("CREATE TABLE orders AS SELECT generate_series(1, 200000)");
    ProcessBuilder command =
        new ProcessBuilder(
                "pg_dump",
                "--host=" + database.server().host(),
                "--port=" + database.server().port(),
                "--username=" + database.server().user(),
                database.name())
            .redirectErrorStream(true);
    command.environment().put("PGPASSWORD", database.server().password());
    Process dump = command.start();
    assertThat(dump.getInputStream().read()).as("output, which follows the locks").isPositive();
    assertThat(
            database.texts(
                """
                SELECT relation::regclass FROM pg_locks JOIN pg_stat_activity USING (pid)
                WHERE application_name = 'pg_dump' AND datname = current_database() AND granted
                """))
        .contains("outbox", "second", "inbox", "inbox_parked");
    return () -> {
      boolean heldThroughout = dump.isAlive();
      dump.getInputStream().transferTo(OutputStream.nullOutputStream());
      assertThat(dump.waitFor()).as("exit code of pg_dump").isZero();
      assertThat(heldThroughout).as("pg_dump was still running").isTrue();
    };
  }

  private void startWriters() throws Exception {
    for (String write : WRITES) {
      writers.add(
          threads.submit(() -> {
            try (Connection connection = database.connect()) {
              Sql.run(connection, "SET statement_timeout = '2s'");
              while (writing.get()) {
                Sql.run(connection, write, "SELECT pg_sleep(0.02)");
                writes.incrementAndGet();
              }
            }
            return null;
          }));
    }
    awaitWrites();
  }

  private void awaitWrites() {
    int target = writes.get() + 30;
    await().atMost(DEADLINE).until(() -> writes.get() >= target || hasFailedWriter());
    assertNoWriteFailed();
  }

  private boolean hasFailedWriter() {
    return writers.stream().anyMatch(Future::isDone);
  }

  private void assertNoWriteFailed() {
    writers.stream()
        .filter(Future::isDone)
        .forEach(writer -> assertThat(writer).succeedsWithin(DEADLINE));
  }

  private Future<SchemaMigrator.Result> migrate(SchemaScripts part) {
    return threads.submit(() -> SchemaMigrator.migrate(dataSource(), part, null));
  }

  private DataSource dataSource() {
    PGSimpleDataSource source = (PGSimpleDataSource) database.server().dataSource(database.name());
    source.setApplicationName("migration");
    return source;
  }

  /** Returns once the holder has blocked migrations for twice as long as a write may take. */
  private void awaitLongWait(List<Future<SchemaMigrator.Result>> instances) {
    List<Long> blockedAt = new ArrayList<>();
    await("a migration that the holder blocks")
        .atMost(DEADLINE)
        .pollInterval(Duration.ofMillis(20))
        .until(() -> {
          if (!database.texts(BLOCKED_MIGRATIONS).isEmpty()) {
            blockedAt.add(System.nanoTime());
            return System.nanoTime() - blockedAt.get(0) > TimeUnit.SECONDS.toNanos(4);
          }
          return instances.stream().allMatch(Future::isDone);
        });
    assertNoWriteFailed();
  }

  private String awaitBlockedMigration() {
    return await("a migration that the holder blocks")
        .atMost(DEADLINE)
        .pollInterval(Duration.ofMillis(20))
        .until(() -> database.texts(BLOCKED_MIGRATIONS), pids -> !pids.isEmpty())
        .get(0);
  }

  private void assertUpgraded(SchemaScripts part, List<Future<SchemaMigrator.Result>> instances)
      throws Exception {
    for (Future<SchemaMigrator.Result> instance : instances) {
      assertThat(instance.get().to()).isEqualTo(part.scripts().size());
    }
    assertThat(version(part)).isEqualTo(part.scripts().size());
    awaitWrites();
  }

  private int version(SchemaScripts part) throws SQLException {
    return SchemaMigrator.versions(database.admin(), part).get("public");
  }
}
