package org.outboxconnect.operations.internal.install;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import liquibase.Liquibase;
import liquibase.database.jvm.JdbcConnection;
import liquibase.resource.ClassLoaderResourceAccessor;
import liquibase.resource.CompositeResourceAccessor;
import liquibase.resource.DirectoryResourceAccessor;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.configuration.FluentConfiguration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.operations.internal.cli.Json;
import org.outboxconnect.operations.internal.server.Sql;
import org.outboxconnect.schema.SchemaMigrator;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.testing.RequiredTool;

/** {@code install} and {@code uninstall} without a worker. */
@Tag("extended")
class InstallDatabaseIT {

  private static final String HEALTHY = "SELECT outbox_relay_obstacle() IS NULL";

  @RegisterExtension final Installation shop = new Installation();

  static void installReleased(Installation shop) throws SQLException {
    installReleased(shop, 4);
  }

  static void installReleased(Installation shop, int version) throws SQLException {
    apply(shop, SchemaScripts.OUTBOX.scripts().subList(0, version));
    administerReleased(shop, "outbox");
  }

  /** Creates what the releases' administration scripts did, with the table's name for the slot. */
  static void administerReleased(Installation shop, String table) throws SQLException {
    shop.run(Sql.files(table, OutboxSetup.ROLES).toArray(String[]::new));
    boolean hasHeartbeat = shop.texts("SELECT to_regclass('outbox_heartbeat')").get(0) != null;
    shop.run(
        "CREATE PUBLICATION %1$s FOR TABLE %1$s (id, aggregate_type, aggregate_id, event_type, payload, headers)%2$s WITH (publish = 'insert', publish_via_partition_root = true)"
            .formatted(table, hasHeartbeat ? ", outbox_heartbeat" : ""),
        "SELECT pg_create_logical_replication_slot('%s', 'pgoutput')".formatted(table),
        "SELECT outbox_slot_made('%1$s', '%1$s', false)".formatted(table));
  }

  static void apply(Installation shop, List<SchemaScripts.Script> scripts) throws SQLException {
    try (Connection connection = shop.dataSource().getConnection();
        Statement statement = connection.createStatement()) {
      statement.setEscapeProcessing(false);
      for (SchemaScripts.Script script : scripts) {
        statement.execute(script.text());
      }
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"OUTBOX", "INBOX"})
  void should_recognise_every_version(SchemaScripts part) throws SQLException {
    List<SchemaScripts.Script> scripts = part.scripts();
    for (int version = 1; version < scripts.size(); version++) {
      apply(shop, scripts.subList(version - 1, version));

      assertThat(
              ctl(
                      "install",
                      "--dry-run",
                      part == SchemaScripts.INBOX ? "--inbox-only" : "--relay=polling")
                  .exits(0)
                  .out())
          .contains(
              (version + 1 < scripts.size() ? "migrations V%d to" : "migration V%d in")
                  .formatted(version + 1));
    }
  }

  @Test
  @RequiredTool("psql")
  void should_print_a_script_for_psql_with_odd_names(@TempDir Path folder) throws Exception {
    shop.run("CREATE ROLE \"it's \"\"%s\"\"\"".formatted(shop.name()));
    String role = "it's \"%s\"".formatted(shop.name());
    String script =
        shop.ctl()
            .with(Login.VARIABLE, "hunter2")
            .run(
                "install",
                "--print-sql",
                "--schema=Odd 's?",
                "--outbox=\"a.b\\\"",
                "--publication=p.x-1",
                "--writer",
                role,
                "--inserter",
                role,
                "--consumer",
                role)
            .exits(0)
            .out();
    assertThat(shop.texts("SELECT 1 FROM pg_proc WHERE proname ~ '^(out|in)box'")).isEmpty();

    Path log = folder.resolve("log");
    Path file = Files.writeString(folder.resolve("install.sql"), script);
    Process psql =
        new ProcessBuilder(
                "psql",
                "-X",
                "-f",
                file.toString(),
                shop.url(shop.postgres().user(), shop.postgres().password()))
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();

    assertThat(psql.waitFor()).as(Files.readString(log)).isZero();
    assertThat(script)
        .doesNotContain("hunter2")
        .containsPattern("GRANT \\S*outbox_inserter\\S* TO");
    shop.run(
        "SELECT \"Odd 's?\".outbox_allow_binary(outbox_table) FROM \"Odd 's?\".outbox_registry",
        "SET ROLE " + Sql.identifier(role),
        "SELECT \"Odd 's?\".\"a.b\\_write_bytes\"('order', '1', 'Placed', '{}')",
        "TABLE \"Odd 's?\".inbox");
    assertThat(ctl("install", "--schema=Odd 's?").exits(0).out())
        .doesNotContain("Create slot", "migrations");
    assertThat(ctl("uninstall", "--schema=Odd 's?").exits(1).err())
        .contains("1 event(s) are undelivered");
    ctl("uninstall", "--schema=Odd 's?", "--discard-undelivered").exits(0);
    ctl("uninstall", "--schema=Odd 's?", "--inbox-only").exits(0);
    assertThat(shop.texts("SELECT nspname FROM pg_namespace")).doesNotContain("Odd 's?");
  }

  @Test
  void should_replace_a_lost_slot_of_a_released_database_and_report_the_gap() throws SQLException {
    installReleased(shop);
    shop.run("SELECT pg_drop_replication_slot('outbox')");

    for (int run = 0; run < 2; run++) {
      assertThat(ctl("install").exits(0).err()).contains("may have been lost");
    }

    assertThat(shop.texts(HEALTHY)).containsExactly("t");
  }

  @Test
  void should_uninstall_beside_a_moved_row_that_kafka_has() throws SQLException {
    ctl("install", "--schema=public").exits(0);
    shop.append(1, 1, 1);
    shop.run("UPDATE outbox SET position = DEFAULT, first_position = position");
    assertThat(ctl("uninstall").exits(1).err()).contains("1 event(s) are undelivered");

    shop.run(
        "INSERT INTO outbox_unsettled (outbox_table, position, id, reason) SELECT 'outbox', position, id, 'locked' FROM outbox");

    ctl("uninstall").exits(0);
    ctl("uninstall", "--inbox-only").exits(0);
    assertThat(shop.texts(InstallIT.LEFTOVERS)).isEmpty();
  }

  @Test
  void should_add_the_first_position_only_when_the_subscriber_is_ready() throws SQLException {
    apply(shop, SchemaScripts.OUTBOX.scripts().subList(0, 38));
    shop.run(Sql.files("outbox", OutboxSetup.ROLES).toArray(String[]::new));
    shop.run(
        "SELECT outbox_set_relay('polling')",
        "ALTER TABLE outbox OWNER TO CURRENT_USER",
        "CREATE PUBLICATION reporting FOR ALL TABLES",
        "SELECT pg_create_logical_replication_slot('reporting', 'pgoutput')");

    assertThat(ctl("install").exits(1).text())
        .contains("outbox.subscribers_ready", "-f schema/migrations/outbox/V40__commit_order.sql");

    shop.ctl()
        .withoutConnect()
        .with("PGOPTIONS", "-c outbox.subscribers_ready=on")
        .run("install", "--yes")
        .exits(0);
    assertThat(shop.texts("SELECT problem FROM outbox_status")).containsOnlyNulls();
  }

  @Test
  void should_refuse_what_would_take_over_or_strand_events() throws SQLException {
    shop.run("CREATE PUBLICATION outbox");
    assertThat(ctl("install").exits(1).err()).contains("Publication [outbox] exists");
    assertThat(shop.texts(InstallIT.LEFTOVERS)).containsExactly("outbox");

    apply(shop, SchemaScripts.OUTBOX.scripts().subList(0, 4));
    shop.append(1, 1, 1);
    assertThat(ctl("install").exits(2).err()).contains("--relay polling");

    ctl("install", "--relay=polling").exits(0);
    assertThat(ctl("install", "--relay=cdc").exits(1).err()).contains("switching-relays.md");
    assertThat(ctl("uninstall").exits(1).err()).contains("1 event(s) are undelivered");
    shop.run("CREATE VIEW mine AS TABLE outbox");
    assertThat(ctl("uninstall", "--discard-undelivered").exits(1).err())
        .contains("view mine depends");
    shop.run("DROP VIEW mine");
    ctl("uninstall", "--discard-undelivered").exits(0);
    assertThat(shop.texts(InstallIT.LEFTOVERS)).containsExactly("outbox");
  }

  @Test
  void should_uninstall_beside_a_session_that_locks_in_the_opposite_order() throws Exception {
    ctl("install").exits(0);
    try (Connection reader = shop.dataSource().getConnection();
        Statement statement = reader.createStatement()) {
      statement.execute("BEGIN; LOCK outbox_heartbeat IN ROW EXCLUSIVE MODE");
      CompletableFuture<Ctl.Result> uninstall =
          CompletableFuture.supplyAsync(() -> ctl("uninstall"));

      // By the time that it waits for the table, uninstall has locked the view.
      statement.execute("SET statement_timeout = '2min'");
      statement.execute(
          """
          DO $$ BEGIN
            WHILE NOT EXISTS (SELECT FROM pg_locks WHERE relation = 'outbox_heartbeat'::regclass AND NOT granted) LOOP
              PERFORM pg_sleep(0.01);
            END LOOP;
            PERFORM FROM outbox_status;
          END $$;
          COMMIT
          """);

      uninstall.get().exits(0);
    }
    assertThat(shop.texts(InstallIT.LEFTOVERS)).isEmpty();
  }

  @Test
  void should_retry_a_step_that_collides_with_another_grant() throws Exception {
    ctl("install", "--relay=polling").exits(0);

    installBeside("GRANT SELECT ON outbox TO PUBLIC", "--relay=polling").exits(0);

    assertThat(shop.texts("SELECT has_table_privilege('public', 'outbox', 'SELECT')"))
        .containsExactly("f");
  }

  @Test
  void should_not_take_over_a_login_that_is_created_meanwhile() throws Exception {
    Ctl.Result result = installBeside("CREATE ROLE contested LOGIN", "--db-user=contested");

    assertThat(result.exits(1).err()).contains("[contested]", "run this command again");
    shop.run("DROP ROLE contested");
  }

  /** Commits the statement once the command waits for it. */
  private Ctl.Result installBeside(String sql, String option) throws Exception {
    try (Connection open = shop.dataSource().getConnection();
        Statement statement = open.createStatement()) {
      statement.execute("BEGIN; " + sql);
      var install = CompletableFuture.supplyAsync(() -> ctl("install", option));
      shop.await(
          "SELECT count(*) > 0 FROM pg_stat_activity WHERE datname = current_database() AND wait_event = 'transactionid'");
      statement.execute("COMMIT");
      return install.get();
    }
  }

  @Test
  void should_install_after_the_application_has_published() throws Exception {
    SchemaMigrator.migrate(shop.dataSource(), SchemaScripts.OUTBOX, null);
    shop.run(
        "SELECT outbox_write('order', '1', 'Placed', '{}'), outbox_append('order', '1', 'Paid', '{}')");
    assertThat(ctl("install").exits(2).err())
        .contains("--relay cdc if this is its first installation");
    shop.run("DELETE FROM outbox WHERE event_type = 'Paid'");

    ctl("install").exits(0);

    assertThat(shop.texts("SELECT pending_rows, problem FROM outbox_status"))
        .singleElement()
        .asString()
        .startsWith("1");
  }

  @Test
  void should_lead_a_further_outbox_to_its_registered_slot_without_blocking_writers()
      throws Exception {
    ctl("install").exits(0);
    String write = "SELECT third_write('order', '1', 'Placed', '{}')";
    shop.run(
        "CREATE ROLE creator SUPERUSER; SET ROLE creator; SELECT outbox_create('public', 'third'); RESET ROLE",
        "ALTER TABLE third OWNER TO creator",
        write);
    assertThat(shop.ctl().withoutConnect().run("recover", "--yes").exits(1).err())
        .contains("install --schema outbox_connect --outbox public.third --relay cdc");

    try (Connection open = shop.dataSource().getConnection();
        Statement statement = open.createStatement()) {
      statement.execute("BEGIN; " + write);
      CompletableFuture<Ctl.Result> install =
          CompletableFuture.supplyAsync(
              () -> ctl("install", "--outbox=public.third", "--relay=cdc"));
      shop.await("SELECT bool_or(NOT granted) FROM pg_locks WHERE relation = 'third'::regclass");
      shop.run("SET lock_timeout = '5s'; " + write);
      statement.execute("COMMIT");
      install.get().exits(0);
    }

    assertThat(shop.texts("SELECT pubname FROM pg_publication_tables WHERE tablename = 'third'"))
        .containsExactly("outbox");
    shop.run(
        "SELECT outbox_create('outbox_connect', 'outbox', 'other', 'other'), outbox_set_relay('cdc')",
        "CREATE PUBLICATION other FOR TABLE outbox, third");
    assertThat(shop.ctl().withoutConnect().run("doctor").out())
        .contains("ALTER PUBLICATION \"other\" DROP TABLE public.third");
  }

  /** A stub stands in for a worker with the previous plugin. */
  @Test
  void should_change_nothing_when_the_worker_lacks_the_converter() throws Exception {
    HttpServer worker =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    worker.createContext(
        "/",
        exchange -> {
          exchange.sendResponseHeaders(200, 0);
          Json.MAPPER.writeValue(
              exchange.getResponseBody(),
              exchange.getRequestURI().getPath().equals("/connectors")
                  ? Map.of()
                  : List.of(Map.of("class", "org.outboxconnect.connect.PollingOutboxSource")));
          exchange.close();
        });
    worker.start();
    try {
      String url = "http://localhost:" + worker.getAddress().getPort();

      assertThat(ctl("install", "--relay=polling", "--connect", url).exits(1).err())
          .contains("does not have org.outboxconnect.connect.OutboxConverter");
      assertThat(shop.texts(InstallIT.LEFTOVERS)).isEmpty();
    } finally {
      worker.stop(0);
    }
  }

  /** A stub stands in for a worker whose allowlist predates the interceptor. */
  @Test
  void should_keep_the_other_overrides_when_the_worker_refuses_the_interceptor() throws Exception {
    String key = "producer.override.interceptor.classes";
    List<JsonNode> accepted = new CopyOnWriteArrayList<>();
    HttpServer worker =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    worker.createContext(
        "/",
        exchange -> {
          String path = exchange.getRequestURI().getPath();
          JsonNode request = Json.MAPPER.readTree(exchange.getRequestBody());
          Object answer = Map.of();
          if (path.equals("/connector-plugins")) {
            answer =
                List.of(
                    Map.of("class", "org.outboxconnect.connect.PollingOutboxSource"),
                    Map.of("class", "org.outboxconnect.connect.OutboxConverter"));
          } else if (request.has(key)) {
            Map<String, Object> error = Map.of("name", key, "errors", List.of("not allowed"));
            answer = Map.of("configs", List.of(Map.of("value", error)));
          } else if (path.endsWith("/validate")) {
            accepted.add(request);
          }
          exchange.sendResponseHeaders(200, 0);
          Json.MAPPER.writeValue(exchange.getResponseBody(), answer);
          exchange.close();
        });
    worker.start();
    try {
      String url = "http://localhost:" + worker.getAddress().getPort();
      String user = "--db-user=" + shop.name();

      assertThat(ctl("install", "--relay=polling", "--timeout=1s", user, "--connect", url).text())
          .contains("does not allow " + key);
      assertThat(accepted).singleElement().asString().contains("producer.override.");
    } finally {
      worker.stop(0);
    }
  }

  @Test
  void should_install_and_remove_everything_without_a_superuser() throws Exception {
    try (WorkFolder folder = WorkFolder.create();
        PostgresServer server = PostgresServer.builder().start(folder);
        Connection superuser = server.connect();
        Statement statement = superuser.createStatement()) {
      statement.execute(
          "CREATE ROLE admin LOGIN CREATEROLE PASSWORD 'a'; ALTER DATABASE postgres OWNER TO admin");
      Ctl ctl =
          Ctl.PLAIN.with(
              "OUTBOXCTL_URL",
              "postgres://admin:a@%s:%d/postgres".formatted(server.host(), server.port()));
      assertThat(ctl.run("install", "--yes").exits(1).text())
          .contains("REPLICATION")
          .doesNotContain("Step");
      statement.execute("ALTER ROLE admin REPLICATION");
      ctl.run("install", "--yes").exits(0);
      statement.execute(
          "SET ROLE admin; SELECT outbox_connect.outbox_notify(true), outbox_connect.outbox_create_partitioned('public', 'daily'); RESET ROLE");
      assertThat(ctl.run("install", "--yes", "--outbox=second").exits(1).err())
          .contains("--slot outbox --publication outbox");
      ctl.run("install", "--yes", "--outbox=second", "--slot=outbox", "--publication=outbox")
          .exits(0);

      ctl.run("uninstall", "--yes").exits(0);

      try (ResultSet left =
          statement.executeQuery(
              InstallIT.LEFTOVERS
                  + "UNION ALL SELECT rolname FROM pg_roles WHERE rolname ~ '^outbox'")) {
        assertThat(left.next() ? left.getString(1) : null).isNull();
      }
    }
  }

  @Test
  void should_keep_Flyway_histories_valid(@TempDir Path folder) throws Exception {
    Files.writeString(folder.resolve("V1__outbox.sql"), "CREATE TABLE orders ()");
    flyway("own").locations("filesystem:" + folder).load().migrate();
    for (String part : List.of("outbox", "inbox")) {
      flyway(part).target("4").load().migrate();
    }

    ctl("install").exits(0);

    for (String part : List.of("outbox", "inbox")) {
      flyway(part).load().validate();
      assertThat(flyway(part).load().migrate().migrationsExecuted).isZero();
    }
    assertThat(shop.texts("SELECT version FROM own_schema_history")).containsExactly("1");
    assertThat(shop.texts(HEALTHY)).containsExactly("t");
  }

  @Test
  void should_keep_a_Flyway_history_valid_that_begins_with_the_baseline() throws Exception {
    shop.run("CREATE TABLE orders ()");
    flyway("outbox").load().migrate();
    String entries = "SELECT type FROM outbox_schema_history WHERE installed_rank = 1";
    assertThat(shop.texts(entries)).containsExactly("SQL_BASELINE");

    ctl("install").exits(0);
    assertThat(flyway("outbox").load().migrate().migrationsExecuted).isZero();

    ctl("uninstall").exits(0);
    assertThat(shop.texts(entries)).isEmpty();
  }

  @Test
  void should_keep_a_Liquibase_history_valid_or_refuse(@TempDir Path folder) throws Exception {
    liquibase(folder, 4);
    shop.run("UPDATE databasechangelog SET author = 'us'");
    assertThat(ctl("install").exits(1).err()).contains("IDs of your own");
    shop.run("UPDATE databasechangelog SET author = 'outbox-connect'");

    ctl("install").exits(0);

    liquibase(folder, SchemaScripts.OUTBOX.scripts().size());
    assertThat(shop.texts("SELECT id FROM databasechangelog WHERE md5sum IS NOT NULL"))
        .hasSameSizeAs(SchemaScripts.OUTBOX.scripts());
    assertThat(shop.texts(HEALTHY)).containsExactly("t");
  }

  private FluentConfiguration flyway(String part) {
    return Flyway.configure()
        .dataSource(shop.dataSource())
        .locations("classpath:org/outboxconnect/schema/migrations/" + part)
        .table(part + "_schema_history")
        .baselineOnMigrate(true)
        .baselineVersion("0");
  }

  private void liquibase(Path folder, int versions) throws Exception {
    StringBuilder log = new StringBuilder("databaseChangeLog:\n");
    for (int i = 0; i < versions; i++) {
      log.append(
          "- changeSet: {id: outbox-%d, author: outbox-connect, changes: [sqlFile: {splitStatements: false, stripComments: false, path: org/outboxconnect/schema/migrations/outbox/%s}]}\n"
              .formatted(i + 1, SchemaScripts.OUTBOX.scripts().get(i).name()));
    }
    Files.writeString(folder.resolve("changelog.yaml"), log);
    var files =
        new CompositeResourceAccessor(
            new DirectoryResourceAccessor(folder), new ClassLoaderResourceAccessor());
    try (Liquibase liquibase =
        new Liquibase(
            "changelog.yaml", files, new JdbcConnection(shop.dataSource().getConnection()))) {
      liquibase.validate();
      liquibase.update("");
    }
  }

  private Ctl.Result ctl(String... arguments) {
    return shop.ctl()
        .withoutConnect()
        .run(Stream.concat(Stream.of(arguments), Stream.of("--yes")).toArray(String[]::new));
  }

  @Test
  void should_create_no_further_login_for_a_polled_outbox_whose_relay_is_stopped()
      throws Exception {
    String user = shop.postgres().user();
    shop.ctl().run("install", "--yes", "--relay=polling", "--db-user=granted_relay").exits(0);

    assertThat(shop.ctl().run("install", "--yes", "--inserter", user).exits(0).out())
        .contains("to insert events")
        .doesNotContain("login role");
    assertThat(shop.ctl().run("install", "--yes").exits(0).out()).doesNotContain("login role");
  }
}
