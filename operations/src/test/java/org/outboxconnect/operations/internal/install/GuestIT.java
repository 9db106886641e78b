package org.outboxconnect.operations.internal.install;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import liquibase.database.Database;
import liquibase.database.DatabaseFactory;
import liquibase.database.jvm.JdbcConnection;
import liquibase.diff.DiffGeneratorFactory;
import liquibase.diff.compare.CompareControl;
import org.flywaydb.core.Flyway;
import org.jooq.codegen.GenerationTool;
import org.jooq.meta.jaxb.Configuration;
import org.jooq.meta.jaxb.Generator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.operations.internal.Operator;
import org.outboxconnect.operations.internal.UserDatabase;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.testing.RequiredTool;

/** The user's schema, tools and replicas beside an installation. */
@Tag("extended")
@RequiredTool("pg_dump")
class GuestIT {

  private static final String OWN = "--schema outbox_connect --inbox ";

  private static final AtomicInteger COUNT = new AtomicInteger();
  private static WorkFolder folder;
  private static PostgresServer server;

  private UserDatabase shop;

  @BeforeAll
  static void start() {
    folder = WorkFolder.create();
    server = UserDatabase.startServer(folder);
  }

  @AfterAll
  static void stop() {
    server.close();
    folder.close();
  }

  @BeforeEach
  void createDatabase() throws SQLException {
    shop = UserDatabase.create(server, "shop" + COUNT.incrementAndGet());
  }

  private Ctl.Result install(String options) {
    return shop.ctl()
        .run(("install --yes --name " + shop.name() + " " + options).strip().split(" "))
        .exits(0);
  }

  @AfterEach
  void dropSlots() throws SQLException {
    shop.run(
        "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE NOT active AND database = current_database()");
  }

  @ParameterizedTest
  @ValueSource(strings = {"outbox_connect", "public"})
  void should_leave_the_schema_dump_as_it_was(String schema) throws Exception {
    shop.withOrders();
    String ofPublic = shop.schemaDump("--schema public");
    String whole = shop.schemaDump("");

    install("--schema %s --writer %2$s --consumer %2$s".formatted(schema, shop.name()));
    assertThat(shop.schemaDump("--schema public").equals(ofPublic))
        .isEqualTo(!schema.equals("public"));

    assertThat(shop.ctl().run("uninstall", "--yes").exits(0).out()).contains("with its inbox");
    shop.ctl().run("uninstall", "--yes", "--inbox-only").exits(0);
    assertThat(shop.schemaDump("")).isEqualTo(whole);
  }

  @Test
  void should_keep_a_schema_that_is_the_users_or_has_their_objects() throws Exception {
    shop.run("CREATE SCHEMA mine");
    install("--inbox-only --schema mine");
    install("--inbox-only --schema ours");
    shop.run("CREATE TABLE ours.notes (text text)");

    shop.ctl().run("uninstall", "--yes", "--inbox-only", "--schema=mine").exits(0);
    shop.ctl().run("uninstall", "--yes", "--inbox-only", "--schema=ours").exits(0);

    assertThat(shop.texts("SELECT nspname FROM pg_namespace")).contains("mine", "ours");
  }

  @Test
  void should_warn_of_a_second_installation() throws Exception {
    install("--relay polling --schema public");

    assertThat(
            shop.ctl()
                .run("install", "--dry-run", "--relay=polling", "--schema=outbox_connect")
                .exits(0)
                .err())
        .contains("already has an outbox in [public]");
  }

  @Test
  void should_start_a_new_flyway_service_afterwards(@TempDir Path scripts) throws Exception {
    install(OWN);
    Files.writeString(scripts.resolve("V1__orders.sql"), "CREATE TABLE orders (id text);");

    assertThat(
            Flyway.configure()
                .dataSource(shop.dataSource())
                .locations("filesystem:" + scripts)
                .load()
                .migrate()
                .migrationsExecuted)
        .isOne();
  }

  @Test
  void should_be_invisible_to_jooq_and_liquibase(@TempDir Path code) throws Exception {
    UserDatabase model = UserDatabase.create(server, shop.name() + "_model").withOrders();
    shop.withOrders();
    install(OWN);

    try (Connection installed = shop.dataSource().getConnection();
        Connection reference = model.dataSource().getConnection()) {
      GenerationTool jooq = new GenerationTool();
      jooq.setConnection(installed);
      jooq.run(
          new Configuration()
              .withLogging(org.jooq.meta.jaxb.Logging.WARN)
              .withGenerator(
                  new Generator()
                      .withDatabase(new org.jooq.meta.jaxb.Database().withInputSchema("public"))
                      .withTarget(new org.jooq.meta.jaxb.Target().withDirectory(code.toString()))));
      assertThat(
              DiffGeneratorFactory.getInstance()
                  .compare(liquibase(reference), liquibase(installed), new CompareControl())
                  .getUnexpectedObjects())
          .noneMatch(object -> String.valueOf(object.getName()).matches("(in|out)box.*"));
    }
    try (Stream<Path> files = Files.walk(code)) {
      assertThat(files.map(file -> file.getFileName().toString()))
          .contains("Orders.java")
          .noneMatch(name -> name.matches("(In|Out)box.*"));
    }
  }

  private static Database liquibase(Connection connection) throws Exception {
    return DatabaseFactory.getInstance()
        .findCorrectDatabaseImplementation(new JdbcConnection(connection));
  }

  @Test
  void should_name_the_steps_that_keep_a_subscriber_replicating() throws Exception {
    UserDatabase replica = subscribe();

    String warnings =
        shop.ctl()
            .run(("install --dry-run --name " + shop.name() + " " + OWN).strip().split(" "))
            .exits(0)
            .err();
    assertThat(warnings).contains("Publication [everything]");
    for (String step : Operator.commands(warnings)) {
      if (step.startsWith("psql SUBSCRIBER_URL")) {
        shop.shell(step.replace("SUBSCRIBER_URL", replica.url()));
      }
    }
    install(OWN);
    shop.run(
        "SELECT outbox_connect.outbox_write('order', '1', 'Placed', '{}')",
        "INSERT INTO orders DEFAULT VALUES");

    replica.await("SELECT count(*) = 1 FROM orders");
    replica.run("ALTER SUBSCRIPTION copy REFRESH PUBLICATION");
    replica.await("SELECT bool_and(srsubstate = 'r') AND count(*) > 20 FROM pg_subscription_rel");
    assertThat(shop.ctl().run("doctor").out()).doesNotContain("neighbour-stopped");
    replica.run("DROP SUBSCRIPTION copy");
  }

  @Test
  void should_report_a_subscriber_that_our_tables_have_stopped() throws Exception {
    UserDatabase replica = subscribe();
    install(OWN);
    shop.run("INSERT INTO orders DEFAULT VALUES");
    replica.await(
        "SELECT apply_error_count > 0 FROM pg_stat_subscription_stats WHERE subid IN (SELECT oid FROM pg_subscription WHERE subname = 'copy')");

    Wait.require(
        "the finding",
        Installation.DEADLINE,
        () -> shop.ctl().run("doctor").out().contains("neighbour-stopped"));
    assertThat(replica.texts("SELECT id FROM orders")).isEmpty();

    shop.shell(
        "pg_dump --schema-only --schema outbox_connect --no-owner --no-privileges | psql -v ON_ERROR_STOP=1 "
            + replica.url());
    replica.await("SELECT count(*) = 1 FROM orders");
    replica.run("DROP SUBSCRIPTION copy");
  }

  /** On one server, the subscription cannot create its slot itself. */
  private UserDatabase subscribe() throws SQLException {
    UserDatabase replica = UserDatabase.create(server, shop.name() + "_replica").withOrders();
    shop.withOrders()
        .run(
            "CREATE PUBLICATION everything FOR ALL TABLES",
            "SELECT pg_create_logical_replication_slot('copy', 'pgoutput')");
    replica.run(
        "CREATE SUBSCRIPTION copy CONNECTION '%s' PUBLICATION everything WITH (create_slot = false)"
            .formatted(shop.url()));
    replica.await("SELECT bool_and(srsubstate = 'r') FROM pg_subscription_rel");
    return replica;
  }

  @Test
  void should_name_the_synchronous_standby_that_it_waits_for(@TempDir Path output)
      throws Exception {
    Path log = output.resolve("install.log");
    server.set("synchronous_standby_names", "reporting");
    Process install = shop.ctl().start(log, "install", "--yes", "--relay=polling");
    try {
      Wait.require(
          "the warning",
          Installation.DEADLINE,
          () -> Files.readString(log).contains("is [reporting], and no standby is connected"));
      assertThat(install.isAlive()).isTrue();
    } finally {
      server.set("synchronous_standby_names", "");
    }
    assertThat(install.waitFor()).as(Files.readString(log)).isZero();
  }
}
