package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;
import org.outboxconnect.schema.SchemaMigrator;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.testing.RequiredTool;

/**
 * The programs of the latest release must work on a new installation of the working tree. The tests
 * share the installation, so those that damage or remove it run last.
 */
@Tag("extended")
@ParameterizedClass(name = "installed by {0}")
@EnumSource(ReleasedProgramsIT.Installer.class)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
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
  private Worker worker;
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
        Installation.login("relay", "REPLICATION IN ROLE outbox_relay"),
        Installation.login("watcher", "IN ROLE outbox_monitor, pg_monitor"));
    writers =
        new Writers(
            Client.released(RELEASE),
            Database.login(Servers.postgres(), Worker.DATABASE, "writer"));
    topics = new Topics(Servers.kafka());
    worker = Worker.released(RELEASE);
    worker
        .rest()
        .create(Worker.read(RELEASE.path("connector-configs/outbox-cdc.json")).named(connector()));
    worker.rest().awaitRunning(connector());
    topics.awaitDelivery(write());
  }

  private void install() throws Exception {
    if (installer == Installer.OUTBOXCTL) {
      succeed(
          new Outboxctl(Current.outboxctlJar(), Servers.environment(Worker.DATABASE)),
          "install --yes --relay cdc --inbox --schema public");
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
            admin.column(
                "SELECT concat_ws(' ', relay, fallback_rows, problem, possible_gap) FROM outbox_status"))
        .containsExactly("cdc 0");
  }

  @Test
  void should_be_ok_for_the_monitor(@TempDir Path folder) throws Exception {
    List<String> metrics =
        MonitorFiles.runMonitor(
                RELEASE.monitorJar(),
                MonitorFiles.url(Worker.DATABASE),
                Outbox.DEFAULT.slot,
                folder)
            .lines()
            .toList();

    assertThat(metrics)
        .filteredOn(line -> line.startsWith("outbox_monitor_probe_success"))
        .isNotEmpty()
        .allMatch(line -> line.matches(".* 1(\\.0)?"));
    assertThat(metrics).filteredOn(line -> line.startsWith("outbox_finding_severity")).isEmpty();
    assertThat(metrics)
        .filteredOn(line -> line.matches("outbox_slot_severity.* 1(\\.0)?"))
        .singleElement()
        .asString()
        .contains("severity=\"ok\"");
  }

  @Test
  @SuppressWarnings("try") // the listener works in the background
  void should_publish_and_consume_with_the_starter_without_migrating() throws Exception {
    List<String> before = admin.column(OBJECTS);
    Starter starter = Starter.released(RELEASE);

    // A role with fewer privileges would hide an attempt to migrate, because the starter only
    // warns.
    try (AutoCloseable application = starter.start(admin.dataSource(), Servers.kafka())) {
      String id = starter.publish().toString();

      await()
          .atMost(UpgradeIT.TIMEOUT)
          .untilAsserted(
              () -> assertThat(admin.column("SELECT id FROM effects")).containsOnlyOnce(id));
      assertThat(admin.column("SELECT message_id FROM inbox")).contains(id);
    }
    assertThat(admin.column(OBJECTS)).containsExactlyInAnyOrderElementsOf(before);
  }

  @Test
  void should_be_healthy_for_status_and_doctor() throws Exception {
    assertThat(outboxctl("status").out()).contains("public.outbox", "cdc");
    assertThat(outboxctl("doctor").err()).doesNotContain("is outdated");
  }

  @Test
  @Order(Order.DEFAULT + 1)
  void should_keep_the_definitions_when_outboxctl_installs_again() throws Exception {
    List<String> before = admin.column(OBJECTS);

    outboxctl("install --yes --inbox --test-event --connector " + connector());

    assertThat(admin.column(OBJECTS)).containsExactlyInAnyOrderElementsOf(before);
    topics.awaitDelivery(write());
  }

  @Test
  @Order(Order.DEFAULT + 2)
  void should_deliver_copies_and_fallback_rows_when_outboxctl_recovers_a_lost_slot()
      throws Exception {
    admin.execute("SELECT outbox_set_copy_after('0s')");
    await("a heartbeat that Kafka has acknowledged since, so that the copies leave no gap")
        .atMost(UpgradeIT.TIMEOUT)
        .until(
            () ->
                admin
                    .column("SELECT acknowledged_at > enabled_at FROM outbox_copying")
                    .contains("t"));
    worker.rest().stop(connector());
    Servers.awaitIdleSlots();
    List<Event> events = new ArrayList<>(write());
    admin.execute("SELECT pg_drop_replication_slot('outbox')");
    events.addAll(write());

    outboxctl("recover --yes --connector " + connector());

    events.addAll(write());
    topics.awaitDelivery(events);
  }

  @Test
  @Order(Order.DEFAULT + 3)
  @RequiredTool("psql")
  void should_deliver_the_events_of_a_slot_that_the_scripts_retire_and_create_again()
      throws Exception {
    worker.rest().stop(connector());
    Servers.awaitIdleSlots();
    List<Event> events = new ArrayList<>(write());

    psql("admin/1_roles", "admin/2_publication", "admin/3_slot");
    psql("recovery/repair_slot", "recovery/retire_slot");
    assertThat(admin.column("SELECT slot_name FROM pg_replication_slots")).isEmpty();
    events.addAll(write());
    psql("admin/3_slot", "recovery/resend");
    worker.rest().resume(connector());

    events.addAll(write());
    topics.awaitDelivery(events);
    await("the confirmation of these events, which uninstall needs")
        .atMost(UpgradeIT.TIMEOUT)
        .until(() -> admin.column("SELECT 1 FROM outbox_fallback").isEmpty());
  }

  @Test
  @Order(Order.DEFAULT + 4)
  void should_uninstall_so_that_a_new_installation_works() throws Exception {
    outboxctl("uninstall --yes --connector " + connector());
    outboxctl("uninstall --yes --inbox-only");

    // It has its own list of the functions of the inbox.
    assertThat(admin.column(OBJECTS)).allMatch(name -> name.startsWith("inbox_installed_"));
    assertThat(admin.column("SELECT slot_name FROM pg_replication_slots")).isEmpty();
    assertThat(admin.column("SELECT pubname FROM pg_publication")).isEmpty();
    assertThat(worker.rest().get("/connectors")).isEmpty();
    assertThat(SchemaMigrator.migrate(admin.dataSource(), SchemaScripts.INBOX, null).from())
        .isZero();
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

  private static void psql(String... scripts) {
    List<String> command = new ArrayList<>(List.of("psql", "-X", "-v", "ON_ERROR_STOP=1"));
    for (String script : scripts) {
      command.add("--file=" + RELEASE.path("schema/" + script + ".sql").toAbsolutePath());
    }
    try (ChildProcess psql =
        ChildProcess.start(
            "psql",
            command,
            Servers.environment(Worker.DATABASE),
            Servers.FOLDER.path(),
            Servers.FOLDER.log("psql"))) {
      assertThat(psql.awaitExit(UpgradeIT.TIMEOUT)).as("end of %s", command).isTrue();
      assertThat(psql.exitCode()).as(psql.logTail(10)).hasValue(0);
    }
  }

  private Outboxctl.Result outboxctl(String arguments) throws Exception {
    Map<String, String> environment = new HashMap<>(Servers.environment(Worker.DATABASE));
    environment.put("OUTBOXCTL_CONNECT", worker.restUrl());
    return succeed(new Outboxctl(RELEASE.outboxctlJar(), environment), arguments);
  }

  private static Outboxctl.Result succeed(Outboxctl outboxctl, String arguments) throws Exception {
    Outboxctl.Result result = outboxctl.run(arguments);
    assertThat(result.exitCode()).as("%s: %s", arguments, result).isZero();
    return result;
  }
}
