package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;
import org.outboxconnect.schema.SchemaMigrator;
import org.outboxconnect.schema.SchemaScripts;

/** The services of the latest release must work on a new installation of the working tree. */
@Tag("extended")
@ParameterizedClass(name = "installed by {0}")
@EnumSource(ReleasedProgramsIT.Installer.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ReleasedProgramsIT {

  private static final Release RELEASE = Release.LATEST;

  /** The OID shows if an object was recreated. */
  private static final String OBJECTS =
      """
      SELECT concat_ws(' ', oid::regprocedure, oid, md5(prosrc)) FROM pg_proc WHERE pronamespace = 'public'::regnamespace
      UNION ALL SELECT concat_ws(' ', relname, oid, relnatts, relchecks)
        FROM pg_class WHERE relnamespace = 'public'::regnamespace AND relname <> 'effects'
      """;

  enum Installer {
    SCHEMA_MIGRATOR,
    OUTBOXCTL
  }

  @Parameter private Installer installer;

  private Database admin;
  private Writers writers;
  private Topics topics;

  @BeforeParameterizedClassInvocation(injectArguments = false)
  void installAndStartTheConnector() throws Exception {
    RELEASE.assumeBuilt();
    Servers.postgres().createDatabase(Worker.DATABASE);
    admin = new Database(Servers.postgres().dataSource(Worker.DATABASE));
    install();
    admin.execute(
        "CREATE TABLE effects (id text)",
        Installation.login("writer", "IN ROLE outbox_writer"),
        Installation.login("relay", "REPLICATION IN ROLE outbox_relay"));
    writers =
        new Writers(
            Client.released(RELEASE),
            Database.login(Servers.postgres(), Worker.DATABASE, "writer"));
    topics = new Topics(Servers.kafka());
    Worker worker = Worker.current();
    worker
        .rest()
        .create(Worker.read(RELEASE.path("connector-configs/outbox-cdc.json")).named(connector()));
    worker.rest().awaitRunning(connector());
    topics.awaitDelivery(write());
  }

  private void install() throws Exception {
    if (installer == Installer.OUTBOXCTL) {
      Outboxctl.Result result =
          new Outboxctl(Current.outboxctlJar(), Servers.environment(Worker.DATABASE))
              .run("install --yes --relay cdc --inbox --schema public");
      assertThat(result.exitCode()).as("install: %s", result).isZero();
      return;
    }
    for (SchemaScripts part : List.of(SchemaScripts.OUTBOX, SchemaScripts.INBOX)) {
      assertThat(SchemaMigrator.migrate(admin.dataSource(), part, null).from()).isZero();
    }
    for (SchemaScripts.Script script : SchemaScripts.ADMIN.scripts()) {
      admin.execute(script.text());
    }
  }

  @AfterParameterizedClassInvocation(injectArguments = false)
  void clear() throws Exception {
    if (topics != null) {
      topics.close();
      writers.close();
    }
    Servers.clear();
  }

  @Test
  void should_deliver_in_order_with_the_connector() throws Exception {
    List<Event> events = write();

    topics.awaitDelivery(events);

    assertThat(events.stream().map(topics::offset).toList()).isSorted();
    assertThat(
            admin.column("SELECT concat_ws(' ', relay, problem, possible_gap) FROM outbox_status"))
        .containsExactly("cdc");
  }

  @Test
  @SuppressWarnings("try") // the listener works in the background
  void should_publish_and_consume_with_the_starter_without_migrating() throws Exception {
    List<String> before = admin.column(OBJECTS);
    Starter starter = Starter.released(RELEASE);

    // A role with fewer privileges would hide an attempt to migrate, because the starter only
    // warns.
    try (AutoCloseable application = starter.start(admin.dataSource(), Servers.kafka(), Map.of())) {
      String id = starter.publish().toString();

      await()
          .atMost(UpgradeIT.TIMEOUT)
          .untilAsserted(
              () -> assertThat(admin.column("SELECT id FROM effects")).containsOnlyOnce(id));
      assertThat(admin.column("SELECT message_id FROM inbox")).contains(id);
    }
    assertThat(admin.column(OBJECTS)).containsExactlyInAnyOrderElementsOf(before);
  }

  /** Commits an event of one aggregate in each write mode. */
  private List<Event> write() throws SQLException {
    List<Event> events = new ArrayList<>();
    for (String mode : Outbox.DEFAULT.modes) {
      events.add(writers.write(Outbox.DEFAULT.event(mode, "released")));
    }
    return events;
  }

  /** Each installation has its own name, because offsets outlive a connector. */
  private String connector() {
    return installer == Installer.OUTBOXCTL ? "installed" : "migrated";
  }
}
