package org.outboxconnect.operations.internal.install;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.operations.internal.UserDatabase.command;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.operations.internal.UserDatabase;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.testing.RequiredTool;

/** Whoever could run pg_dump before the installation can afterwards, or is told the grant. */
@Tag("extended")
@RequiredTool("pg_dump")
class BackupsIT {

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

  private Ctl.Result install(String options) {
    return shop.ctl()
        .run(("install --yes --name " + shop.name() + " " + options).strip().split(" "))
        .exits(0);
  }

  @ParameterizedTest
  @ValueSource(strings = {"outbox_connect", "public"})
  void should_let_the_owner_dump_all_tables_when_it_is_the_only_writer(String schema)
      throws Exception {
    assertThat(
            install(
                    "--relay polling --inbox --schema %s --writer %s"
                        .formatted(schema, shop.name()))
                .err())
        .doesNotContain("pg_dump");
    shop.dumpAs(shop.name()).exits(0);

    shop.run(
        "SET search_path = " + schema,
        "SELECT outbox_create_polling(outbox_create('public', 'further'))",
        "SELECT outbox_create_partitioned('%s', 'daily', 1)".formatted(schema),
        "SELECT outbox_create_partitions('daily', 3)",
        "SELECT inbox_create_partitioned(1)");
    assertThat(install("").err()).doesNotContain("has privileges", "pg_dump");

    shop.dumpAs(shop.name()).exits(0);
    assertThat(shop.ctl().run("doctor").text()).doesNotContain("grants-unrelated", "pg_dump");
    shop.run("GRANT DELETE ON %s.outbox_held TO %s".formatted(schema, shop.name()));
    assertThat(shop.ctl().run("doctor").exits(1).out())
        .contains("REVOKE ALL ON TABLE %s.outbox_held FROM".formatted(schema));
  }

  @ParameterizedTest
  @ValueSource(strings = {"outbox_connect", "public"})
  void should_only_print_the_grant_when_another_service_writes_too(String schema) throws Exception {
    String other = login("billing");

    String plan =
        install(
                "--relay polling --schema %s --writer %s --writer %s"
                    .formatted(schema, shop.name(), other))
            .err();

    assertThat(shop.dumpAs(shop.name()).exits(1).out()).contains("permission denied");
    String advice = command(shop.ctl().run("doctor").err(), "GRANT USAGE");
    shop.run(schema.equals("public") ? advice : command(plan, "GRANT USAGE"));
    shop.dumpAs(shop.name()).exits(0);
    assertThat(shop.ctl().run("doctor").text()).doesNotContain("grants-unrelated", "pg_dump");
    assertThat(
            shop.texts(
                "SELECT has_table_privilege('%s', '%s.outbox', 'SELECT')".formatted(other, schema)))
        .containsExactly("f");
  }

  @Test
  void should_not_grant_when_the_shared_roles_have_another_writer() throws Exception {
    shop.run("DO $$ BEGIN CREATE ROLE outbox_writer; EXCEPTION WHEN duplicate_object THEN END $$");
    String other = login("billing");
    shop.run("GRANT outbox_writer TO " + other);

    assertThat(install("--relay polling --shared-roles --writer " + shop.name()).err())
        .contains("GRANT SELECT ON ALL TABLES");

    shop.dumpAs(shop.name()).exits(1);
    shop.run("REVOKE outbox_writer FROM %s, %s".formatted(other, shop.name()));
  }

  @Test
  void should_end_the_owners_grant_when_a_second_writer_joins() throws Exception {
    install("--relay polling --schema outbox_connect --writer " + shop.name());
    String billing = login("billing");
    String reads =
        "SELECT has_table_privilege('%s', 'outbox_connect.billing', 'SELECT')"
            .formatted(shop.name());

    String warning =
        install("--relay polling --outbox outbox_connect.billing --writer " + billing).err();

    assertThat(shop.texts(reads)).containsExactly("f");
    shop.run(command(warning, "GRANT USAGE"));
    install("--writer " + billing);
    assertThat(shop.texts(reads)).as("the user's own grant stays").containsExactly("t");
    shop.dumpAs(shop.name()).exits(0);
  }

  @Test
  void should_report_a_second_writer_that_was_granted_by_hand() throws Exception {
    install("--relay polling --writer " + shop.name());

    shop.run(
        "GRANT %s TO %s"
            .formatted(
                shop.texts("SELECT outbox_connect.outbox_role('writer')").get(0),
                login("billing")));

    assertThat(shop.ctl().run("doctor").exits(1).out()).contains("no longer its only writer");
    install("");
    shop.dumpAs(shop.name()).exits(1);
  }

  @Test
  void should_keep_the_grant_of_a_backup_role_through_an_upgrade() throws Exception {
    String backup = login("backup");
    try (Connection connection = shop.dataSource().getConnection()) {
      for (SchemaScripts.Script script : SchemaScripts.OUTBOX.scripts().subList(0, 23)) {
        connection.createStatement().execute(script.text());
      }
    }
    shop.run(
        "GRANT SELECT ON ALL TABLES IN SCHEMA public TO " + backup,
        "GRANT SELECT ON ALL SEQUENCES IN SCHEMA public TO " + backup);
    shop.dumpAs(backup).exits(0);

    install("--relay polling");

    shop.dumpAs(backup).exits(0);
    shop.run("CREATE TABLE secrets (text text)");
    assertThat(shop.ctl().run("doctor").out())
        .as("a role that cannot dump the database only reads payloads")
        .contains("grants-unrelated", backup);
  }

  @Test
  void should_let_the_owner_dump_again_after_its_schema_was_reset() throws Exception {
    install("--relay polling --writer " + shop.name());
    shop.run("DROP SCHEMA outbox_connect CASCADE");

    install("--relay polling");

    shop.dumpAs(shop.name()).exits(0);
  }

  @Test
  void should_let_an_administrator_restore_without_a_superuser() throws Exception {
    shop.run("ALTER ROLE %s CREATEROLE CREATEDB".formatted(shop.name()));
    asOwner(shop)
        .run("install", "--yes", "--relay=polling", "--schema=outbox_connect", "--inbox")
        .exits(0);

    UserDatabase copy = restore("");

    assertThat(copy.schemaDump("")).isEqualTo(shop.schemaDump(""));
    asOwner(shop).run("uninstall", "--yes").exits(0);
    shop.run("SET ROLE " + shop.name(), "TABLE outbox_connect.inbox");
  }

  @Test
  void should_name_the_repair_after_a_restore_without_owners() throws Exception {
    shop.run("ALTER ROLE %s CREATEROLE CREATEDB".formatted(shop.name()));
    asOwner(shop).run("install", "--yes", "--relay=polling").exits(0);
    Ctl copy = asOwner(restore("--no-owner"));

    assertThat(copy.run("doctor").exits(1).out())
        .contains("which repairs the owners")
        .doesNotContain("REVOKE");
    assertThat(copy.run("recover", "--yes").exits(1).err()).contains("which repairs the owners");

    copy.run("install", "--yes").exits(0);
    assertThat(copy.run("doctor").text()).doesNotContain("grants-");
  }

  @Test
  void should_refuse_at_once_an_administrator_who_cannot_give_replication() throws Exception {
    shop.run("ALTER ROLE %s CREATEROLE REPLICATION".formatted(shop.name()));
    String[] install = {"install", "--yes", "--name", shop.name(), "--schema=outbox_connect"};

    String refusal = asOwner(shop).run(install).exits(1).err();

    assertThat(shop.texts("SELECT nspname FROM pg_namespace")).doesNotContain("outbox_connect");
    shop.run(command(refusal, "CREATE ROLE"));
    asOwner(shop).run(install).exits(0);
  }

  private String ownersUrl(UserDatabase database) {
    return "postgres://%s:%s@%s:%d/%s"
        .formatted(
            shop.name(), Installation.PASSWORD, server.host(), server.port(), database.name());
  }

  private Ctl asOwner(UserDatabase database) {
    return Ctl.PLAIN.with("OUTBOXCTL_URL", ownersUrl(database));
  }

  private UserDatabase restore(String options) throws Exception {
    UserDatabase copy = new UserDatabase(server, shop.name() + "_copy");
    shop.run("CREATE DATABASE %s OWNER %s".formatted(copy.name(), shop.name()));
    shop.shell(
        "pg_dump -Fc %s | pg_restore --exit-on-error %s -d %s"
            .formatted(ownersUrl(shop), options, ownersUrl(copy)));
    return copy;
  }

  private String login(String purpose) throws SQLException {
    String role = shop.name() + "_" + purpose;
    shop.run("CREATE ROLE %s LOGIN PASSWORD '%s'".formatted(role, Installation.PASSWORD));
    return role;
  }
}
