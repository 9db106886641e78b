package org.outboxconnect.operations.internal.install;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.operations.internal.UserDatabase.command;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.UserDatabase;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.schema.internal.SchemaPart;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.testing.RequiredTool;

/** Who can reach the events of an installation that was made with default settings. */
@Tag("extended")
@RequiredTool("pg_dump")
class SafeDefaultsIT {

  private static final String WRITE = "outbox_write('order', '1', 'Placed', '{}')";
  private static final String OWNERS_AND_GRANTS =
      """
      SELECT concat_ws(' ', oid::regclass, relowner::regrole, ARRAY(SELECT unnest(relacl)::text ORDER BY 1)) FROM pg_class
      WHERE relname IN ('outbox', 'outbox_runs', 'outbox_registry')
      UNION ALL
      SELECT concat_ws(' ', oid::regprocedure, proowner::regrole, ARRAY(SELECT unnest(proacl)::text ORDER BY 1)) FROM pg_proc
      WHERE proname IN ('outbox_write', 'outbox_append') AND prokind = 'f'
      ORDER BY 1
      """;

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
    shop = UserDatabase.create(server, "shop" + COUNT.incrementAndGet()).withOrders();
  }

  @Test
  void should_keep_out_a_role_with_default_privileges_in_public() throws Exception {
    String reporting = roleWithDefaultPrivileges();

    String output = install("--inbox --writer " + shop.name()).exits(0).out();

    String home = shop.texts("SELECT schemaname FROM pg_tables WHERE tablename = 'outbox'").get(0);
    for (String sql : List.of("SELECT %s." + WRITE, "TABLE %s.outbox", "TABLE %s.inbox_parked")) {
      assertThatThrownBy(() -> shop.run("SET ROLE " + reporting, sql.formatted(home)))
          .hasMessageContaining("permission denied");
    }
    assertThat(output)
        .contains(
            "table(\"outbox_connect.outbox\")",
            "outbox_connect.outbox_write(",
            "inSchema(\"outbox_connect\")",
            "outbox_writer_" + shop.name());
    shop.run("SET ROLE " + shop.name(), "SELECT outbox_connect." + WRITE);
    shop.dumpAs(shop.name()).exits(0);
  }

  @Test
  void should_keep_a_lone_inbox_out_of_public() throws Exception {
    roleWithDefaultPrivileges();

    shop.ctl().run("install", "--yes", "--inbox-only", "--consumer", shop.name()).exits(0);

    assertThat(shop.texts("SELECT schemaname FROM pg_tables WHERE tablename = 'inbox'"))
        .containsExactly("outbox_connect");
    shop.dumpAs(shop.name()).exits(0);
  }

  @Test
  void should_name_the_grant_when_the_administrator_cannot_create_the_schema() throws Exception {
    String admin = shop.name() + "_admin";
    shop.run("CREATE ROLE %s LOGIN CREATEROLE PASSWORD 'secret'".formatted(admin));
    Ctl ctl =
        shop.ctl()
            .with(
                "OUTBOXCTL_URL", shop.url().replaceFirst("//.*@", "//%s:secret@".formatted(admin)));

    Ctl.Result refusal = ctl.run("install", "--yes", "--relay=polling").exits(1);

    assertThat(refusal.out()).doesNotContain("Step 1");
    shop.run(command(refusal.err(), "GRANT CREATE ON DATABASE"));
    ctl.run("install", "--yes", "--relay=polling").exits(0);
  }

  /** From PostgreSQL 16 on, an administrator may grant only the roles that it has created. */
  @ParameterizedTest
  @ValueSource(ints = {15, 19})
  void should_give_each_database_its_own_roles_when_the_script_creates_them(int major)
      throws Exception {
    try (PostgresServer fresh =
        PostgresServer.builder().major(major).setting("outbox.shared_roles", "off").start(folder)) {
      List<UserDatabase> services =
          List.of(UserDatabase.create(fresh, "orders"), UserDatabase.create(fresh, "billing"));
      for (UserDatabase service : services) {
        String roles = SchemaScripts.ROLES.scripts().get(0).text();
        service.run(
            "ALTER ROLE %s CREATEROLE".formatted(service.name()),
            "SET SESSION AUTHORIZATION " + service.name(),
            SchemaPart.OUTBOX.installation(),
            roles,
            roles);
        service.run(
            "SELECT outbox_append('order', '1', 'Placed', '{}')",
            "CREATE ROLE %s_relay IN ROLE %s"
                .formatted(service.name(), service.texts("SELECT outbox_role('relay')").get(0)));
      }
      UserDatabase orders = services.get(0);
      UserDatabase billing = services.get(1);

      assertThat(readers(orders, "orders_relay, billing_relay")).containsExactly("orders_relay");
      assertThat(readers(billing, "orders_relay, billing_relay")).containsExactly("billing_relay");
      assertThat(billing.texts("SELECT outbox_role('relay')"))
          .containsExactly("outbox_relay_billing");
      // As with install, the roles without a suffix reach only the first one, except the monitor's.
      assertThat(readers(orders, "outbox_relay")).hasSize(1);
      assertThat(readers(billing, "outbox_relay")).isEmpty();
      for (UserDatabase service : services) {
        service.run("SET ROLE outbox_monitor", "TABLE outbox_status");
      }
    }
  }

  @Test
  void should_not_reuse_the_roles_of_a_database_with_a_similar_name() throws Exception {
    UserDatabase twin = new UserDatabase(server, shop.name().toUpperCase(Locale.ROOT));
    shop.run("CREATE DATABASE \"%s\"".formatted(twin.name()));

    apply(shop, SchemaScripts.OUTBOX, SchemaScripts.ROLES);
    apply(twin, SchemaScripts.OUTBOX, SchemaScripts.ROLES);

    assertThat(twin.texts("SELECT outbox_role('relay')"))
        .containsExactly("outbox_relay_%s_2".formatted(shop.name()));
  }

  @ParameterizedTest
  @ValueSource(strings = {"install --writer", "install --inbox-only --consumer", "uninstall"})
  void should_refuse_to_choose_between_two_installations(String command) throws Exception {
    install("--inbox --schema public").exits(0);
    install("--inbox --schema outbox_connect").exits(0);
    String before = shop.schemaDump("");

    String line = command + (command.equals("uninstall") ? "" : " " + shop.name()) + " --yes";
    String refusal = shop.ctl().run(line.split(" ")).exits(2).err();

    assertThat(refusal).contains("public", "outbox_connect", "--schema");
    assertThat(shop.schemaDump("")).isEqualTo(before);
    assertThat(
            shop.texts(
                "SELECT roleid FROM pg_auth_members WHERE member = '%s'::regrole"
                    .formatted(shop.name())))
        .isEmpty();
    shop.ctl().run((line + " --schema outbox_connect").split(" ")).exits(0);
  }

  @Test
  void should_keep_the_schema_roles_and_grants_of_an_existing_installation() throws Exception {
    String reporting = roleWithDefaultPrivileges();
    try (Connection connection = shop.dataSource().getConnection();
        Statement statement = connection.createStatement()) {
      // The last migration is missing, and regenerates the write functions.
      for (SchemaScripts.Script script : SchemaScripts.OUTBOX.scripts().subList(0, 31)) {
        statement.execute(script.text());
      }
      statement.execute("SET outbox.shared_roles = on");
      SchemaScripts.ROLES.apply(connection);
    }
    shop.run(
        "SELECT outbox_create_polling('outbox'), outbox_set_relay('polling')",
        "GRANT outbox_writer TO " + shop.name(),
        "GRANT SELECT ON ALL TABLES IN SCHEMA public TO " + shop.name(),
        "GRANT SELECT ON ALL SEQUENCES IN SCHEMA public TO " + shop.name());
    List<String> before = shop.texts(OWNERS_AND_GRANTS);
    assertThat(before).hasSizeGreaterThan(4).allMatch(row -> row.contains(reporting + "="));

    install("").exits(0);
    apply(shop, SchemaScripts.ROLES);
    shop.run("SELECT outbox_allow_binary('outbox')"); // regenerates them again

    assertThat(shop.texts(OWNERS_AND_GRANTS)).containsAll(before);
    assertThat(shop.texts("SELECT nspname FROM pg_namespace")).doesNotContain("outbox_connect");
    assertThat(shop.texts("SELECT outbox_role('writer')")).containsExactly("outbox_writer");
    shop.run("SET ROLE " + shop.name(), "SELECT " + WRITE);
    shop.dumpAs(shop.name()).exits(0);
  }

  @Test
  void should_keep_the_roles_of_a_dump_that_was_restored_without_owners() throws Exception {
    install("").exits(0);
    UserDatabase copy = UserDatabase.create(server, shop.name() + "_copy");
    shop.shell("pg_dump -Fc | pg_restore --exit-on-error --no-owner -d " + copy.name());

    apply(copy, SchemaScripts.ROLES);

    assertThat(copy.texts("SELECT tableowner FROM pg_tables WHERE tablename = 'outbox'"))
        .containsExactly("outbox_owner_" + shop.name());
  }

  private Ctl.Result install(String options) {
    return shop.ctl().run(("install --yes --relay polling " + options).strip().split(" "));
  }

  private String roleWithDefaultPrivileges() throws SQLException {
    String role = shop.name() + "_reporting";
    shop.run(
        "CREATE ROLE " + role,
        "ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT SELECT ON TABLES TO " + role,
        "ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT EXECUTE ON FUNCTIONS TO " + role);
    return role;
  }

  private static void apply(UserDatabase database, SchemaScripts... scripts) throws SQLException {
    try (Connection connection = database.dataSource().getConnection()) {
      for (SchemaScripts each : scripts) {
        each.apply(connection);
      }
    }
  }

  /** Returns those of the roles that may read the payloads in a database. */
  private static List<String> readers(UserDatabase database, String roles) throws SQLException {
    return database.texts(
        "SELECT role FROM unnest('{%s}'::name[]) AS role WHERE has_column_privilege(role, 'outbox', 'payload', 'SELECT')"
            .formatted(roles));
  }
}
