package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.nio.file.Files;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.configuration.FluentConfiguration;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.postgres.PostgresServer;

/**
 * Installs and upgrades the producer's and the consumer's database as the manual describes: Flyway
 * as a role without superuser, then the admin files or {@code outboxctl install} as a DBA.
 */
final class Installation {

  private static final String PRODUCER = Worker.DATABASE;
  private static final String CONSUMER = "consumer";
  private static final String MIGRATIONS = "classpath:org/outboxconnect/schema/migrations/";
  private static final String OWNER_ROLES =
      "SELECT rolname FROM pg_roles WHERE starts_with(rolname, 'outbox_owner')";

  final Database producerAdmin;
  final Database consumerAdmin;
  final Database writer;
  final Database consumer;
  private final Release release;
  private final Database producerMigrator;
  private final Database consumerMigrator;

  Installation(Release release, PostgresServer server) {
    this.release = release;
    producerAdmin = new Database(server.dataSource(PRODUCER));
    consumerAdmin = new Database(server.dataSource(CONSUMER));
    writer = Database.login(server, PRODUCER, "writer");
    consumer = Database.login(server, CONSUMER, "consumer");
    producerMigrator = Database.login(server, PRODUCER, "migrator");
    consumerMigrator = Database.login(server, CONSUMER, "migrator");
  }

  /** Everything but publications and slots, so that a write leaves a fallback row. */
  void installRelease() throws Exception {
    new Database(Servers.postgres().dataSource())
        .execute(
            login("migrator", ""),
            login("consumer", ""),
            "CREATE DATABASE %s OWNER migrator".formatted(CONSUMER),
            "CREATE DATABASE %s OWNER migrator".formatted(PRODUCER));
    flyway(producerMigrator, "outbox", "filesystem:" + release.path("schema/migrations/outbox"))
        .load()
        .migrate();
    flyway(consumerMigrator, "inbox", "filesystem:" + release.path("schema/migrations/inbox"))
        .load()
        .migrate();
    consumerMigrator.execute(
        "CREATE TABLE effects (id text)", // no key, so that a duplicate shows
        "GRANT SELECT, INSERT ON inbox, effects TO consumer",
        "GRANT SELECT, INSERT, UPDATE, DELETE ON inbox_progress, inbox_attempt, inbox_parked TO consumer");
    for (Outbox outbox : Outbox.values()) {
      if (outbox != Outbox.DEFAULT) {
        create(outbox);
      }
    }
    for (Outbox outbox : Outbox.values()) {
      runAdminFile(outbox, Files.readString(release.path("schema/admin/1_roles.sql")));
    }
    producerAdmin.execute(
        login("writer", "IN ROLE outbox_writer"),
        login("relay", "REPLICATION IN ROLE outbox_relay"),
        login("poller", "IN ROLE outbox_poller"),
        login("watcher", "IN ROLE outbox_monitor, pg_monitor"));
  }

  void createReleasedSlots() throws Exception {
    for (String file : release.files("schema/admin")) {
      for (Outbox outbox : Outbox.values()) {
        if (outbox.shards > 0) {
          runAdminFile(outbox, Files.readString(release.path("schema/admin/" + file)));
        }
      }
    }
  }

  /** Needs the connectors of 0.6.0 or later, because their heartbeats turn safety copies on. */
  void copyEveryEvent(Outbox outbox) throws SQLException {
    producerAdmin.execute(
        "SELECT outbox_set_copy_after('0s', '%s')".formatted(outbox.qualifiedName()));
    String covered = "SELECT slot_name FROM outbox_copying WHERE healthy_age IS NOT NULL";
    await("a heartbeat for each slot")
        .atMost(UpgradeIT.TIMEOUT)
        .untilAsserted(() -> assertThat(producerAdmin.column(covered)).containsAll(outbox.slots()));
  }

  /** The upgrade procedure. A new manual step belongs here and in the manual. */
  void upgrade() throws Exception {
    List<String> roles = producerAdmin.column(OWNER_ROLES);
    migrate(consumerMigrator, "inbox", SchemaScripts.INBOX);
    if (!release.keepsRows()) {
      assertThatThrownBy(() -> migrate(producerMigrator, "outbox", SchemaScripts.OUTBOX))
          .hasMessageContaining("outboxctl install");
    }
    Outboxctl.Result result = install();
    assertThat(result.exitCode()).as("install: %s", result).isZero();
    assertUpgraded();
    assertThat(producerAdmin.column(OWNER_ROLES))
        .as("an existing installation keeps its roles")
        .containsExactlyInAnyOrderElementsOf(roles);
  }

  /** Runs the current {@code outboxctl install}, which upgrades all outboxes. */
  Outboxctl.Result install() throws Exception {
    return new Outboxctl(Current.outboxctlJar(), Servers.environment(PRODUCER))
        .run("install --yes --no-test-event --outbox outbox");
  }

  /** Checks that Flyway accepts the history, and that every outbox has its slots. */
  void assertUpgraded() throws SQLException {
    migrate(producerMigrator, "outbox", SchemaScripts.OUTBOX);
    assertThat(producerAdmin.column("SELECT slot_name FROM pg_replication_slots"))
        .containsAll(Outbox.WITH_SLOTS.stream().flatMap(each -> each.slots().stream()).toList());
  }

  /** Runs the release's outboxctl as the DBA, without a worker. */
  void runReleased(String arguments) throws Exception {
    Outboxctl.Result result =
        new Outboxctl(release.outboxctlJar(), Servers.environment(PRODUCER)).run(arguments);
    assertThat(result.exitCode()).as("%s: %s", arguments, result).isZero();
  }

  List<Integer> pendingOutboxVersions() {
    Flyway flyway = flyway(producerMigrator, "outbox", MIGRATIONS + "outbox").load();
    return Stream.of(flyway.info().pending())
        .map(migration -> migration.getVersion().getMajor().intValue())
        .toList();
  }

  void applyNextOutboxMigration() {
    Flyway flyway = flyway(producerMigrator, "outbox", MIGRATIONS + "outbox").target("next").load();
    assertThat(flyway.migrate().migrationsExecuted).isOne();
  }

  /** The scheduled job of the manual, with the privileges that the release has granted. */
  void runHousekeeping() throws SQLException {
    producerAdmin.execute("SET ROLE outbox_housekeeper", "SELECT outbox_cleanup('7 days')");
  }

  private void create(Outbox outbox) throws SQLException {
    producerMigrator.execute("CREATE SCHEMA IF NOT EXISTS " + outbox.schema);
    if (outbox.shards > 0) {
      producerMigrator.execute(
          "SELECT outbox_create('%s', '%s', '%3$s', '%3$s', %4$d)"
              .formatted(outbox.schema, outbox.table, outbox.slot, outbox.shards));
    } else {
      producerMigrator.execute(
          "SELECT outbox_create('%s', '%s')".formatted(outbox.schema, outbox.table),
          "SELECT outbox_create_polling('%s')".formatted(outbox.qualifiedName()));
    }
  }

  private static void migrate(Database database, String name, SchemaScripts expected)
      throws SQLException {
    // Flyway first validates the checksums in the released history.
    flyway(database, name, MIGRATIONS + name).load().migrate();
    String ofBaseline =
        "SELECT coalesce(max(version::int), 0) FROM %s_schema_history WHERE type ~ 'BASELINE'";
    int baseline = Integer.parseInt(database.column(ofBaseline.formatted(name)).get(0));
    assertThat(
            database.column(
                "SELECT script FROM %s_schema_history WHERE type = 'SQL' AND success ORDER BY installed_rank"
                    .formatted(name)))
        .as("applied %s migrations", name)
        .isEqualTo(
            expected.scripts().stream().skip(baseline).map(SchemaScripts.Script::name).toList());
  }

  private static FluentConfiguration flyway(Database database, String name, String location) {
    return Flyway.configure()
        .dataSource(database.dataSource())
        .locations(location)
        .loggers("slf4j")
        .failOnMissingLocations(true)
        .table(name + "_schema_history")
        .baselineOnMigrate(true)
        .baselineVersion("0");
  }

  private void runAdminFile(Outbox outbox, String script) throws SQLException {
    String settings = "SET outbox.table_name = '%s';".formatted(outbox.qualifiedName());
    if (outbox.shards > 0) {
      settings +=
          "SET outbox.slot_name = '%1$s'; SET outbox.publication_name = '%1$s'; SET outbox.shards = %2$d"
              .formatted(outbox.slot, outbox.shards);
    }
    producerAdmin.execute(settings, script);
  }

  static String login(String role, String options) {
    return "CREATE ROLE %s LOGIN PASSWORD '%s' %s".formatted(role, Database.PASSWORD, options);
  }
}
