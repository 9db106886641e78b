package org.outboxconnect.operations.internal.install;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.operations.internal.UserDatabase.command;

import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.operations.internal.Operator;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.process.Wait;

/** Installing into a database that a DBA has prepared or restricted. */
@Tag("extended")
class RestrictedDatabaseIT {

  private static final String REFUSAL = "only migrations may change this database";

  @RegisterExtension final Installation shop = new Installation();

  @Test
  void should_refuse_before_its_first_change_when_it_cannot_pass_on_the_schema() throws Exception {
    String admin = shop.name() + "_admin";
    shop.run(
        "CREATE ROLE %s LOGIN CREATEROLE PASSWORD 'secret'".formatted(admin),
        "CREATE SCHEMA outbox_connect",
        "GRANT USAGE, CREATE ON SCHEMA outbox_connect TO " + admin);
    Ctl ctl = Ctl.PLAIN.with("OUTBOXCTL_URL", shop.url(admin, "secret"));
    String[] install = {"install", "--yes", "--schema=outbox_connect", "--relay=polling"};

    String refusal = ctl.run(install).exits(1).err();

    assertThat(shop.texts("SELECT tablename FROM pg_tables WHERE schemaname = 'outbox_connect'"))
        .isEmpty();
    shop.run(command(refusal, "GRANT"));
    ctl.run(install).exits(0);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "--explicit-topics=a,b.*", "--relay=polling"})
  void should_start_the_connector_without_ddl(String options) throws Exception {
    allowDdlOnlyToMigrations();

    install(shop.ctl(), options).exits(0);

    write(1);
    shop.records(shop.topic(), 1);
  }

  @Test
  void should_start_a_connector_that_is_deployed_separately_without_ddl() throws Exception {
    allowDdlOnlyToMigrations();
    shop.ctl().withoutConnect().run("install", "--yes", "--shared-roles").exits(0);
    shop.createRelayUser();

    shop.start(shop.connector("outbox-cdc.json"));

    write(1);
    shop.records(shop.topic(), 1);
  }

  @Test
  void should_not_declare_a_relay_because_of_a_trigger_that_only_audits() throws Exception {
    shop.run(
        "CREATE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN RAISE LOG 'ddl'; END $$",
        "CREATE EVENT TRIGGER audit ON ddl_command_end EXECUTE FUNCTION audit()");

    shop.ctl().withoutConnect().run("install", "--yes").exits(0);

    assertThat(shop.texts("SELECT relay FROM outbox_status")).containsExactly("unknown");
  }

  @Test
  void should_show_the_message_of_a_trigger_that_refuses_the_ddl() throws Exception {
    shop.installSchema();
    allowDdlOnlyToMigrations();

    shop.rest().create(shop.connector("outbox-cdc.json"));

    Wait.require(
        "the failure",
        Installation.DEADLINE,
        () -> shop.ctl().withoutKafka().run("doctor").text().contains(REFUSAL));
    assertThat(shop.ctl().withoutKafka().run("doctor").text()).contains("outbox_set_relay");
  }

  @Test
  void should_name_row_level_security_and_its_remedy() throws Exception {
    shop.run(
        """
        CREATE FUNCTION secure() RETURNS event_trigger LANGUAGE plpgsql AS $$ DECLARE name text; BEGIN
          FOR name IN SELECT object_identity FROM pg_event_trigger_ddl_commands() WHERE object_type = 'table' LOOP
            EXECUTE 'ALTER TABLE ' || name || ' ENABLE ROW LEVEL SECURITY';
          END LOOP;
        END $$
        """,
        "CREATE EVENT TRIGGER secure ON ddl_command_end WHEN TAG IN ('CREATE TABLE') EXECUTE FUNCTION secure()");

    assertThat(install(shop.ctl(), "--inbox").exits(1).err())
        .contains("BYPASSRLS")
        .doesNotContain("REPLICATION");

    shop.run(
        command(
            shop.ctl().withoutKafka().run("doctor").text(), "ALTER TABLE outbox_connect.outbox"));
    shop.run(
        command(
            shop.ctl().withoutKafka().run("doctor").text(), "ALTER TABLE outbox_connect.inbox"));
    assertThat(shop.texts("SELECT relname FROM pg_class WHERE relrowsecurity")).isEmpty();
    install(shop.ctl(), "").exits(0);
    write(1);
    shop.records(shop.topic(), 1);
  }

  @Test
  void should_name_the_grant_of_a_revoked_system_view() throws Exception {
    shop.run("REVOKE SELECT ON pg_stat_activity FROM PUBLIC");
    install(shop.ctl(), "").exits(0);
    write(1);
    shop.records(shop.topic(), 1);

    shop.run(command(shop.ctl().run("doctor").text(), "GRANT SELECT ON pg_stat_activity"));

    assertThat(shop.ctl().run("doctor").text()).doesNotContain("pg_stat_activity");
  }

  @Test
  void should_lead_an_administrator_through_the_grants_that_a_hardened_database_needs()
      throws Exception {
    String admin = shop.name() + "_admin";
    shop.run(
        "CREATE ROLE %s LOGIN CREATEROLE REPLICATION PASSWORD 'secret'".formatted(admin),
        "CREATE SCHEMA outbox_connect AUTHORIZATION " + admin,
        "REVOKE SELECT ON pg_stat_activity, pg_locks, pg_replication_slots FROM PUBLIC");
    Ctl ctl = Ctl.PLAIN.with("OUTBOXCTL_URL", shop.url(admin, "secret"));
    String[] install = {"install", "--yes", "--schema=outbox_connect"};

    shop.run(command(ctl.run(install).exits(1).err(), "GRANT SELECT"));
    shop.run(command(ctl.run(install).exits(1).err(), "GRANT CREATE ON DATABASE"));
    assertThat(shop.texts("SELECT tablename FROM pg_tables WHERE schemaname = 'outbox_connect'"))
        .isEmpty();
    assertThat(ctl.run(install).exits(1).err()).contains("outboxctl doctor");
    shop.run(command(ctl.run("doctor").text(), "GRANT SELECT ON pg_locks"));

    ctl.run(install).exits(0);
  }

  @ParameterizedTest
  @ValueSource(strings = {"--inbox", "--inbox-only"})
  void should_let_a_consumer_prune_only_if_it_is_a_housekeeper(String option) throws Exception {
    String other = shop.name() + "_other";
    shop.run("CREATE ROLE " + shop.name(), "CREATE ROLE " + other);

    shop.ctl()
        .withoutConnect()
        .run(
            "install",
            "--yes",
            option,
            "--consumer",
            shop.name(),
            "--consumer",
            other,
            "--housekeeper",
            shop.name())
        .exits(0);

    shop.run("SET ROLE " + shop.name(), "SELECT inbox_prune_until(now(), '-infinity', 10)");
    assertThat(shop.texts("SELECT has_table_privilege('%s', 'inbox', 'DELETE')".formatted(other)))
        .containsExactly("f");
  }

  @Test
  void should_repair_a_dropped_schema_without_connect_by_one_printed_command() throws Exception {
    Ctl ctl = shop.ctl().withoutConnect();
    ctl.run("install", "--yes", "--shared-roles", "--schema=public").exits(0);
    shop.run("DROP SCHEMA public CASCADE", "CREATE SCHEMA public");
    try (var connection = shop.dataSource().getConnection()) {
      SchemaScripts.OUTBOX.apply(connection); // one by one, as Flyway does
    }
    write(1);
    Operator operator = new Operator(shop);

    String hint = operator.paste("outboxctl recover " + operator.url()).exits(1).err();
    assertThat(ctl.run("install", "--yes").exits(1).err()).contains("--slot outbox");
    operator.paste(command(hint, "outboxctl install")).exits(0);

    shop.await("SELECT outbox_relay_obstacle('outbox') IS NULL");
    assertThat(
            shop.texts(
                "SELECT has_function_privilege(oid, 'outbox_beat(text, timestamptz)', 'EXECUTE') FROM pg_roles WHERE shobj_description(oid, 'pg_authid') LIKE '%% %s.%%'"
                    .formatted(shop.name())))
        .as("the connector's login still works")
        .containsOnly("t");
  }

  @ParameterizedTest
  @ValueSource(strings = {"--inbox", "--inbox-only"})
  void should_put_a_first_inbox_beside_the_outbox(String option) throws Exception {
    Ctl ctl = shop.ctl().withoutConnect();
    shop.run("CREATE ROLE " + shop.name());
    ctl.run("install", "--yes", "--schema=outbox_connect").exits(0);

    ctl.run("install", "--yes", option, "--consumer", shop.name()).exits(0);

    assertThat(shop.texts("SELECT schemaname FROM pg_tables WHERE tablename = 'inbox'"))
        .containsExactly("outbox_connect");
  }

  @Test
  void should_upgrade_an_inbox_that_is_not_beside_the_outbox() throws Exception {
    Ctl ctl = shop.ctl().withoutConnect();
    shop.run("CREATE ROLE " + shop.name());
    ctl.run("install", "--yes", "--inbox-only", "--schema=public").exits(0);
    ctl.run("install", "--yes").exits(0);

    ctl.run("install", "--yes", "--consumer", shop.name()).exits(0);

    assertThat(
            shop.texts(
                "SELECT schemaname FROM pg_tables WHERE tablename = 'inbox' AND has_table_privilege('%s', 'public.inbox', 'INSERT')"
                    .formatted(shop.name())))
        .containsExactly("public");
  }

  private void allowDdlOnlyToMigrations() throws SQLException {
    shop.run(
        "CREATE FUNCTION refuse() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN IF session_user <> '%s' THEN RAISE insufficient_privilege USING MESSAGE = '%s'; END IF; END $$"
            .formatted(shop.postgres().user(), REFUSAL),
        "CREATE EVENT TRIGGER refuse ON ddl_command_start EXECUTE FUNCTION refuse()");
  }

  private Ctl.Result install(Ctl ctl, String options) {
    return ctl.run(("install --yes --name " + shop.name() + " " + options).strip().split(" "));
  }

  private void write(int number) throws SQLException {
    shop.run("SELECT outbox_write('%s', '1', 'Placed', '%d')".formatted(shop.name(), number));
  }
}
