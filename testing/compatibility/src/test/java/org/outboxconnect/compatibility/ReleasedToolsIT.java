package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.outboxconnect.compatibility.Outboxctl.Result;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.testing.RequiredTool;

/**
 * Runs the tools of each release on a new installation of the working tree, which can differ from
 * an upgraded one. A tool must work, or fail without a change. Either way, writes keep working.
 */
@Tag("extended")
class ReleasedToolsIT {

  private static final String DATABASE = "billing";
  private static final String NEIGHBOUR = "shop";

  /** Roles, slots, publications, definitions, owners, privileges and rows. */
  private static final String STATE =
      """
      SELECT role::text FROM pg_roles AS role
      UNION ALL SELECT membership::text FROM pg_auth_members AS membership
      UNION ALL SELECT concat_ws(' ', slot_name, confirmed_flush_lsn) FROM pg_replication_slots
      UNION ALL SELECT publication::text FROM pg_publication AS publication
      UNION ALL SELECT published::text FROM pg_publication_tables AS published
      UNION ALL SELECT concat_ws(' ', nspname, nspowner, nspacl) FROM pg_namespace WHERE nspname = 'public'
      UNION ALL SELECT concat_ws(' ', oid::regprocedure, proowner, proacl, md5(prosrc))
        FROM pg_proc WHERE pronamespace = 'public'::regnamespace
      UNION ALL SELECT concat_ws(' ', relname, relowner, relacl, (SELECT array_agg(attacl::text) FROM pg_attribute WHERE attrelid = oid),
          CASE relkind WHEN 'r' THEN md5(query_to_xml('SELECT t::text FROM ' || oid::regclass || ' AS t', false, false, '')::text) END)
        FROM pg_class WHERE relnamespace = 'public'::regnamespace
      """;

  enum Setup {
    FIRST_ON_ITS_SERVER,
    /** The server's shared roles do not reach it. */
    SECOND_ON_ITS_SERVER,
    MIGRATIONS_ONLY
  }

  private static int processes;

  private final PostgresServer server = Servers.postgres();
  private final Database admin = new Database(server.dataSource(DATABASE));
  private final List<Database> writers = new ArrayList<>();
  private Client releasedClient;

  /** Also the name of the publication. */
  private String slot = DATABASE;

  @AfterEach
  void clear() throws Exception {
    Servers.clear();
  }

  static Stream<Arguments> withScripts() {
    return Stream.of(Release.values())
        .flatMap(release -> Stream.of(Setup.values()).map(setup -> Arguments.of(release, setup)));
  }

  static Stream<Arguments> withOutboxctl() {
    return withScripts().filter(arguments -> arguments.get()[0] != Release.V0_1_0);
  }

  @ParameterizedTest(name = "{0} on {1}")
  @Tag("soak")
  @MethodSource("withScripts")
  @RequiredTool("psql")
  void should_keep_writing_after_released_scripts_on_every_setup(Release release, Setup setup)
      throws Exception {
    should_keep_writing_after_released_scripts(release, setup);
  }

  @ParameterizedTest(name = "{0} on {1}")
  @Tag("soak")
  @MethodSource("withOutboxctl")
  void should_keep_writing_after_the_released_outboxctl_on_every_setup(Release release, Setup setup)
      throws Exception {
    should_keep_writing_after_the_released_outboxctl(release, setup);
  }

  /** Each release beside a neighbour, and each other setup with one release. */
  static Stream<Arguments> someWithScripts() {
    return Stream.concat(
        Stream.of(Release.values())
            .map(release -> Arguments.of(release, Setup.SECOND_ON_ITS_SERVER)),
        Stream.of(
            Arguments.of(Release.V0_1_0, Setup.MIGRATIONS_ONLY),
            Arguments.of(Release.V0_2_0, Setup.FIRST_ON_ITS_SERVER)));
  }

  /** Each release and each setup at least once. */
  static Stream<Arguments> someWithOutboxctl() {
    List<Setup> setups =
        List.of(Setup.SECOND_ON_ITS_SERVER, Setup.MIGRATIONS_ONLY, Setup.FIRST_ON_ITS_SERVER);
    List<Release> releases = Release.since(Release.V0_2_0);
    return releases.stream()
        .map(each -> Arguments.of(each, setups.get(releases.indexOf(each) % setups.size())));
  }

  @ParameterizedTest(name = "{0} on {1}")
  @MethodSource("someWithScripts")
  @RequiredTool("psql")
  void should_keep_writing_after_released_scripts(Release release, Setup setup) throws Exception {
    install(release, setup);
    List<String> scripts =
        new ArrayList<>(List.of("admin/1_roles", "admin/2_publication", "admin/3_slot"));
    if (release != Release.V0_1_0) {
      scripts.addAll(
          List.of(
              "recovery/repair_slot", "recovery/retire_slot", "admin/3_slot", "recovery/resend"));
    }

    for (String script : scripts) {
      Result result = runChecked(script, () -> psql(release.path("schema/" + script + ".sql")));
      assertThat(result.exitCode()).as("success or an SQL error: %s", result).isIn(0, 3);
    }
    assertCurrentInstallSucceeds();
  }

  @ParameterizedTest(name = "{0} on {1}")
  @MethodSource("someWithOutboxctl")
  void should_keep_writing_after_the_released_outboxctl(Release release, Setup setup)
      throws Exception {
    install(release, setup);
    Outboxctl outboxctl = new Outboxctl(release.outboxctlJar(), Servers.environment(DATABASE));

    for (Map.Entry<String, String> report :
        Map.of("status", "outboxes", "doctor", "findings").entrySet()) {
      Result result =
          runChecked(report.getKey(), () -> outboxctl.run(report.getKey() + " --output json"));
      assertThat(result.out()).contains("\"" + report.getValue() + "\"", "outbox");
    }
    Result result =
        runChecked("install", () -> outboxctl.run("install --yes --relay cdc --name " + slot));

    assertThat(result.exitCode()).as("success or a refusal: %s", result).isIn(0, 1);
    assertCurrentInstallSucceeds();
  }

  @Test
  void should_be_readable_for_each_released_monitor(@TempDir Path folder) throws Exception {
    install(Release.LATEST, Setup.FIRST_ON_ITS_SERVER);
    admin.execute(
        "CREATE ROLE watcher LOGIN PASSWORD '%s' IN ROLE outbox_monitor, pg_monitor"
            .formatted(Database.PASSWORD));
    String url = MonitorFiles.url(DATABASE);

    for (Release release : Release.values()) {
      release.assumeBuilt();
      releasedClient = Client.released(release);
      assertWritesWork("the installation, with the client of " + release);
      Path files = Files.createDirectory(folder.resolve(release.name()));

      String metrics = MonitorFiles.runMonitor(release.monitorJar(), url, DATABASE, files);

      assertThat(metrics.lines().filter(line -> line.startsWith("outbox_monitor_probe_success")))
          .as("probes of the monitor of %s", release)
          .isNotEmpty()
          .allMatch(line -> line.matches(".* 1(\\.0)?"));
    }
  }

  private void install(Release release, Setup setup) throws Exception {
    release.assumeBuilt();
    releasedClient = Client.released(release);
    if (setup == Setup.SECOND_ON_ITS_SERVER) {
      installWithWriter(NEIGHBOUR);
    }
    if (setup == Setup.MIGRATIONS_ONLY) {
      server.createDatabase(DATABASE);
      try (Connection connection = admin.dataSource().getConnection()) {
        SchemaScripts.OUTBOX.apply(connection);
      }
      writers.add(admin);
      slot = "outbox"; // the default of the migrations
    } else {
      installWithWriter(DATABASE);
    }
    assertWritesWork("the installation");
  }

  private void installWithWriter(String database) throws Exception {
    String writer = database + "_service";
    server.createDatabase(database);
    new Database(server.dataSource())
        .execute("CREATE ROLE %s LOGIN PASSWORD '%s'".formatted(writer, Database.PASSWORD));
    installCurrent(database, database + " --writer " + writer);
    writers.add(Database.login(server, database, writer));
  }

  private void assertCurrentInstallSucceeds() throws Exception {
    installCurrent(DATABASE, slot);
    assertWritesWork("the current install");
  }

  private void installCurrent(String database, String nameAndOptions) throws Exception {
    Result result =
        new Outboxctl(Current.outboxctlJar(), Servers.environment(database))
            .run("install --yes --relay cdc --schema public --name " + nameAndOptions);
    assertThat(result.exitCode()).as("the current install: %s", result).isZero();
  }

  private Result runChecked(String name, Callable<Result> tool) throws Exception {
    List<String> before = admin.column(STATE);
    Result result = tool.call();
    if (result.exitCode() != 0) {
      assertThat(admin.column(STATE))
          .as("state after the failure of %s: %s", name, result)
          .containsExactlyInAnyOrderElementsOf(before);
    }
    assertWritesWork(name + ": " + result);
    return result;
  }

  private void assertWritesWork(String after) {
    for (Database writer : writers) {
      try (Connection connection = writer.dataSource().getConnection()) {
        connection.setAutoCommit(false);
        for (String mode : Outbox.DEFAULT.modes) {
          releasedClient.write(connection, Outbox.DEFAULT.event(mode, "released"));
          Client.current().write(connection, Outbox.DEFAULT.event(mode, "current"));
        }
        connection.commit();
        admin.execute("DELETE FROM outbox"); // install reports unsent rows with exit code 1
      } catch (SQLException e) {
        throw new AssertionError("Writes fail with [%s] after %s".formatted(e, after), e);
      }
    }
  }

  private Result psql(Path script) {
    List<String> command =
        List.of(
            "psql",
            "-X",
            "-v",
            "ON_ERROR_STOP=1",
            "-c",
            "SET outbox.slot_name = %1$s; SET outbox.publication_name = %1$s".formatted(slot),
            "-f",
            script.toAbsolutePath().toString());
    try (ChildProcess psql =
        ChildProcess.start(
            "psql",
            command,
            Servers.environment(DATABASE),
            Servers.FOLDER.path(),
            Servers.FOLDER.log("psql-" + ++processes))) {
      assertThat(psql.awaitExit(UpgradeIT.TIMEOUT)).as("end of %s", script).isTrue();
      return new Result(psql.exitCode().orElseThrow(), psql.logTail(10), "");
    }
  }
}
