package org.outboxconnect.operations.internal.install;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.testing.RequiredTool;

@Tag("extended")
class OneTableInstallIT {

  private static final String OBJECTS =
      """
      SELECT (pg_identify_object(class, oid, 0)).type || ' ' || (pg_identify_object(class, oid, 0)).identity
      FROM (SELECT tableoid, oid FROM pg_class WHERE relkind NOT IN ('i', 't') UNION ALL SELECT tableoid, oid FROM pg_proc
        UNION ALL SELECT tableoid, oid FROM pg_namespace UNION ALL SELECT tableoid, oid FROM pg_publication) AS objects (class, oid)
      WHERE oid >= 16384
      UNION ALL SELECT 'slot ' || slot_name FROM pg_replication_slots WHERE database = current_database()
      """;

  @RegisterExtension final Installation shop = new Installation();

  private final String service = shop.name() + "_service";

  @BeforeEach
  void createService() throws SQLException {
    shop.run("CREATE ROLE %s LOGIN PASSWORD '%s'".formatted(service, Installation.PASSWORD));
  }

  @Test
  void should_deliver_after_one_command_and_change_nothing_when_it_is_repeated() throws Exception {
    String monitor = shop.name() + "_monitor";
    Ctl ctl = shop.ctl().with("MONITOR_DB_PASSWORD", "watch");

    Ctl.Result first = install(ctl, "--monitor", monitor).exits(0);

    assertThat(first.text())
        .contains("was delivered to outboxctl-test.events", "oneTable().table(\"public.outbox\")")
        .doesNotContain("watch", "Warning");
    assertThat(shop.rest().config(shop.name()).path("connector.class").asText())
        .endsWith(".OneTableOutboxSource");
    List<String> objects = shop.texts(OBJECTS);
    assertThat(objects)
        .containsExactlyInAnyOrder(
            "table public.outbox", "publication " + shop.name(), "slot " + shop.name());
    write("public", 1);
    assertThat(shop.delivered(1)).containsExactly("1");
    shop.ctl().with("OUTBOXCTL_URL", shop.url(monitor, "watch")).run("status").exits(0);

    assertThat(install(ctl, "--monitor", monitor).exits(0).text())
        .contains("Nothing had to be repaired", "keeps its settings");
    assertThat(shop.texts(OBJECTS)).containsExactlyInAnyOrderElementsOf(objects);
  }

  @Test
  void should_continue_when_it_was_interrupted_before_each_step() throws Exception {
    for (int step = 2; step <= 3; step++) {
      shop.ctl().abortBeforeStep(step, arguments("--schema", "Sales"));
    }

    install(shop.ctl(), "--schema", "Sales").exits(0);

    write("\"Sales\"", 1);
    assertThat(shop.delivered(1)).containsExactly("1");
  }

  @Test
  void should_refuse_before_its_first_change() throws Exception {
    assertRefuses(shop.ctl().storingPassword(false), "--db-password-ref");
    assertRefuses(
        shop.ctl().with("OUTBOX_DB_PASSWORD", "any"),
        "config provider [file]",
        "--db-password-ref=${file:/none:key}");
    assertRefuses(shop.ctl(), "no polling relay", "--relay=polling");
    assertRefuses(shop.ctl(), "installs no inbox", "--inbox");
    assertRefuses(shop.ctl(), "MONITOR_DB_PASSWORD", "--monitor=nobody");
    assertRefuses(shop.ctl(), "names its table outbox", "--outbox=events");

    shop.run("CREATE PUBLICATION " + shop.name());
    assertRefuses(shop.ctl(), "nothing shows that it belongs to public.outbox");
    shop.run("DROP PUBLICATION " + shop.name(), "CREATE TABLE outbox (id integer)");
    assertRefuses(shop.ctl(), "lacks the columns [aggregate_type,", "--outbox=outbox", "--dry-run");
    shop.run(
        "ALTER TABLE outbox ADD aggregate_type text, ADD aggregate_id text, ADD event_type text, ADD payload jsonb, ADD headers jsonb");
    assertRefuses(shop.ctl(), "confirm that with --outbox public.outbox");
  }

  @Test
  void should_name_the_setup_when_a_later_command_omits_its_options() throws Exception {
    Ctl ctl = shop.ctl().withoutConnect();
    install(ctl, "--schema", "Sales").exits(0);
    String table = "'\"Sales\".outbox'";

    assertThat(install(ctl).exits(1).err()).contains("--outbox " + table);
    assertThat(ctl.run("install", "--one-table", "--schema=Sales").exits(1).err())
        .contains("--name " + shop.name());
    assertThat(ctl.run("install", "--name", shop.name()).exits(1).err())
        .contains("--one-table --outbox " + table, "--adopt " + table);
    assertThat(ctl.run("uninstall", "--yes").exits(1).err()).contains("#remove-the-setup");
    assertThat(install(ctl, "--outbox", "\"Sales\".outbox").exits(0).text())
        .contains("Nothing had to be repaired");
  }

  @Test
  void should_keep_clear_of_a_full_installation_and_survive_its_removal() throws Exception {
    String full = shop.name() + "_full";
    shop.ctl().withoutConnect().run("install", "--yes", "--name", full).exits(0);

    assertRefuses(shop.ctl(), "belongs to a full installation", "--schema=outbox_connect");
    assertRefuses(shop.ctl(), "the full installation of", "--slot", full, "--publication", full);

    install(shop.ctl()).exits(0);
    shop.ctl().run("uninstall", "--yes").exits(0);

    assertThat(shop.texts("SELECT rolname FROM pg_roles")).contains(shop.name() + "_connector");
    write("public", 1);
    assertThat(shop.delivered(1)).containsExactly("1");
  }

  @Test
  void should_let_the_owner_of_the_database_dump_the_table_when_it_is_the_only_writer()
      throws Exception {
    shop.run("ALTER DATABASE %s OWNER TO %s".formatted(shop.name(), service));

    install(shop.ctl().withoutConnect()).exits(0);

    assertThat(
            shop.texts("SELECT has_table_privilege('%s', 'outbox', 'SELECT')".formatted(service)))
        .containsExactly("t");
  }

  @Test
  @RequiredTool("postgres-17.4")
  void should_refuse_a_minor_version_that_can_skip_rows() throws Exception {
    try (WorkFolder folder = WorkFolder.create();
        PostgresServer old = PostgresServer.builder().installed("17.4").start(folder)) {
      String url =
          "postgres://%s:%s@%s:%d/postgres"
              .formatted(old.user(), old.password(), old.host(), old.port());

      Ctl.Result result =
          Ctl.PLAIN.run("install", "--one-table", "--yes", "--url", url, "--writer", old.user());

      assertThat(result.exits(1).text()).contains("17.4 can skip rows").doesNotContain("Plan");
    }
  }

  private void assertRefuses(Ctl ctl, String reason, String... options) throws SQLException {
    List<String> before = shop.texts(OBJECTS);

    Ctl.Result result = install(ctl, options);

    assertThat(result.err()).contains(reason);
    assertThat(result.code()).isNotZero();
    assertThat(shop.texts(OBJECTS)).containsExactlyInAnyOrderElementsOf(before);
    assertThat(shop.texts("SELECT rolname FROM pg_roles"))
        .doesNotContain(shop.name() + "_connector");
  }

  private Ctl.Result install(Ctl ctl, String... options) {
    return ctl.run(arguments(options));
  }

  private String[] arguments(String... options) {
    return Stream.concat(
            Stream.of(
                "install", "--one-table", "--yes", "--name", shop.name(), "--writer", service),
            Stream.of(options))
        .toArray(String[]::new);
  }

  private void write(String schema, int payload) throws SQLException {
    String url = shop.postgres().jdbcUrl(shop.name());
    try (Connection connection = DriverManager.getConnection(url, service, Installation.PASSWORD);
        Statement statement = connection.createStatement()) {
      statement.execute(
          """
          INSERT INTO %1$s.outbox (id, aggregate_type, aggregate_id, event_type, payload)
          VALUES (gen_random_uuid(), '%2$s', 'a', 'Placed', '%3$d');
          DELETE FROM %1$s.outbox
          """
              .formatted(schema, shop.name(), payload));
    }
  }
}
