package org.outboxconnect.operations.internal.install;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.operations.internal.UserDatabase;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.testing.RequiredTool;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/** What default privileges and restores give to other roles, with install and with the chart. */
@Tag("extended")
class OtherRolesIT {

  /** The objects of an installation on which a role has a privilege that was granted to it. */
  private static final String GRANTED =
      """
      SELECT DISTINCT name FROM (
        SELECT relname, oid::regclass::text, relacl FROM pg_class
        UNION ALL SELECT proname, oid::regprocedure::text, coalesce(proacl, acldefault('f', proowner)) FROM pg_proc
      ) AS object (bare, name, acl), aclexplode(acl)
      WHERE bare ~ '^(outbox|inbox|events)' AND grantee = %s ORDER BY 1
      """;

  private static final AtomicInteger COUNT = new AtomicInteger();
  private static WorkFolder folder;
  private static PostgresServer server;

  private UserDatabase shop;
  private String reporting;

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
  void createDatabaseWithDefaultPrivileges() throws SQLException {
    shop = UserDatabase.create(server, "shop" + COUNT.incrementAndGet()).withOrders();
    reporting = shop.name() + "_reporting";
    shop.run("CREATE ROLE " + reporting);
    for (String kind : List.of("TABLES", "SEQUENCES", "FUNCTIONS")) {
      shop.run(
          "ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT ALL ON %s TO %s"
              .formatted(kind, reporting));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "outbox.relay=cdc, outbox_connect",
    "outbox.relay=polling, outbox_connect",
    "outbox.schema=public, public",
    "outbox.table=public.events, outbox_connect"
  })
  @RequiredTool("helm")
  void should_give_no_access_after_the_install_of_the_chart(String value, String schema)
      throws Exception {
    runJob("install-job", value).exits(0);

    assertThat(grantedTo(reporting)).isEmpty();
    assertThat(homes()).containsExactly(schema);
    runJob("install-job", value).exits(0);
    runJob("cleanup-cronjob", value).exits(0);
  }

  @Test
  @RequiredTool("helm")
  void should_keep_an_installation_of_the_chart_in_public_with_its_grants() throws Exception {
    runJob("install-job", "outbox.schema=public").exits(0);
    shop.run("GRANT SELECT ON outbox TO " + reporting);

    runJob("install-job", "outbox.relay=cdc").exits(0);

    assertThat(homes()).containsExactly("public");
    assertThat(grantedTo(reporting)).contains("outbox");
    runJob("cleanup-cronjob", "outbox.relay=cdc").exits(0);
  }

  @ParameterizedTest
  @ValueSource(strings = {"--inbox", "--outbox=events --explicit-topics=invoices"})
  void should_give_no_access_in_public_and_say_how_to_allow_a_backup(String options)
      throws Exception {
    Ctl.Result result = install(shop, "--relay=polling --schema=public " + options).exits(0);

    assertThat(grantedTo(reporting)).isEmpty();
    assertThat(result.err()).contains(reporting + " does not get its default privileges");
  }

  @ParameterizedTest
  @ValueSource(strings = {"--no-acl", "--no-acl --no-owner"})
  @RequiredTool("pg_dump")
  void should_revoke_what_a_restore_has_given_to_public(String options) throws Exception {
    shop.run(
        "CREATE TABLE events_of_old (id uuid PRIMARY KEY, aggregatetype text, aggregateid text, type text, payload jsonb)");
    install(shop, "--relay=polling --inbox").exits(0);
    install(shop, "--relay=polling --outbox=events").exits(0);
    install(shop, "--relay=polling --outbox=outbox --adopt=events_of_old").exits(0);
    List<String> before = shop.texts(GRANTED.formatted(0));
    UserDatabase copy = UserDatabase.create(server, shop.name() + "_copy");
    shop.shell("pg_dump -Fc | pg_restore --exit-on-error %s -d %s".formatted(options, copy.name()));
    assertThat(copy.texts(GRANTED.formatted(0))).hasSizeGreaterThan(before.size());

    Ctl.Result result = install(copy, "--relay=polling").exits(0);

    assertThat(copy.texts(GRANTED.formatted(0))).as(result.text()).isEqualTo(before);
    assertThat(result.err()).doesNotContain("PUBLIC");
    String writer = copy.texts("SELECT outbox_connect.outbox_role('writer')").getFirst();
    copy.run("SET ROLE " + writer, "SELECT events_of_old_append('order', '1', 'Placed', '{}')");
  }

  private static Ctl.Result install(UserDatabase database, String options) {
    return database.ctl().run(("install --yes " + options).split(" "));
  }

  private List<String> grantedTo(String role) throws SQLException {
    return shop.texts(GRANTED.formatted("'%s'::regrole".formatted(role)));
  }

  private List<String> homes() throws SQLException {
    return shop.texts("SELECT schemaname FROM pg_tables WHERE tablename = 'outbox_registry'");
  }

  /** Runs the command of one of the chart's jobs. */
  private Ctl.Result runJob(String template, String value) throws Exception {
    Process helm =
        new ProcessBuilder(
                "helm",
                "template",
                shop.name(),
                Installation.ROOT.resolve("deploy/helm/outbox-connect").toString(),
                "--show-only=templates/" + template + ".yaml",
                "--set=image.repository=tools,database.host=db,database.name=shop,install.secret=a,cleanup.secret=b,monitor.secret=c",
                "--set=" + value)
            .start();
    String yaml = new String(helm.getInputStream().readAllBytes(), UTF_8);
    String errors = new String(helm.getErrorStream().readAllBytes(), UTF_8);
    assertThat(helm.waitFor()).as(errors).isZero();
    List<?> command = commandIn(new Load(LoadSettings.builder().build()).loadFromString(yaml));
    assertThat(command.getFirst()).isEqualTo("outboxctl");
    return shop.ctl()
        .with("OUTBOX_DB_PASSWORD", Installation.PASSWORD)
        .run(command.stream().skip(1).map(String::valueOf).toArray(String[]::new));
  }

  private static List<?> commandIn(Object node) {
    if (node instanceof Map<?, ?> map && map.get("containers") instanceof List<?> containers) {
      return (List<?>) ((Map<?, ?>) containers.getFirst()).get("command");
    }
    List<Object> found = new ArrayList<>();
    if (node instanceof Map<?, ?> map) {
      map.values().forEach(child -> found.addAll(commandIn(child)));
    }
    return found;
  }
}
