package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.it.polling.Tools;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.FreePorts;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;

/**
 * The packaged components, each on a database of its own, with a role whose password keeps
 * changing.
 */
@Tag("extended")
class TokenLoginsIT {

  private static final String TOKEN = "t0k3n-";
  private static final String PLUGIN = FileTokens.class.getName();
  private static final WorkFolder FOLDER = WorkFolder.create();
  private static final Path TOOLS = FOLDER.folder("tools");
  private static final Path TOKEN_FILE = TOOLS.resolve("current");
  private static final String TOKENS =
      "authenticationPluginClassName=%s&tokenFile=%s".formatted(PLUGIN, TOKEN_FILE);
  private static final String SOCKETS = TOKENS + "&ownSockets=true&socketFactory=" + PLUGIN;
  private static final String QUICK =
      " --set retriable.restart.connector.wait.ms=500 --set heartbeat.interval.ms=500";
  private static final List<String> RELAYED = List.of("fast", "plain", "polling", "embedded");

  @RegisterExtension
  static final CdcPipeline PIPELINE =
      new CdcPipeline(
          stack -> stack.pluginJar(pluginJar()).postgresSetting("log_line_prefix", "%d:%e:"));

  private int written;

  @BeforeAll
  static void prepare() throws Exception {
    Files.copy(CdcPipeline.root().resolve(Tools.OUTBOXCTL), TOOLS.resolve("outboxctl.jar"));
    Files.copy(CdcPipeline.root().resolve(Tools.MONITOR), TOOLS.resolve("monitor.jar"));
    Files.writeString(
        TOOLS.resolve("monitor.yml"), "poll-interval: 1s\nlisten: 127.0.0.1:" + FreePorts.next());
    Files.writeString(TOKEN_FILE, TOKEN);
    PIPELINE.run("CREATE ROLE bearer LOGIN SUPERUSER PASSWORD '%s'".formatted(TOKEN));
  }

  @AfterAll
  static void removeTools() {
    FOLDER.close();
  }

  @Test
  void should_reconnect_and_lose_nothing_when_tokens_expire() throws Exception {
    installConnector("fast", settings(TOKENS) + QUICK);
    installConnector("plain", settings(SOCKETS) + QUICK);
    installConnector("polling", settings(SOCKETS) + " --relay polling");
    install("embedded", " --relay polling");
    enableNotifications();
    try (ChildProcess relay =
            start(
                "outboxctl",
                "relay --set notify.enabled=true --bootstrap-server "
                    + PIPELINE.stack().broker().bootstrapServers()
                    + url("embedded"));
        ChildProcess monitor = start("monitor", "run --config monitor.yml" + url("shop"))) {
      write();
      awaitRecovery();
      expireToken();
      awaitRecovery();
      spill();
      awaitRecovery();

      Path worker = PIPELINE.stack().connect().worker(0).logFile();
      assertThat(worker).content().contains("Slot [fast] is read on the fast path");
      for (Path log : List.of(worker, relay.logFile(), monitor.logFile())) {
        assertThat(log).content().doesNotContain(TOKEN);
      }
    }
  }

  @Test
  void should_render_no_password_when_a_plugin_is_set() throws Exception {
    assertThat(outboxctl("config render --format strimzi" + settings(TOKENS)))
        .contains(PLUGIN)
        .doesNotContain("database.password");
  }

  @Test
  void should_refuse_debeziums_factory_only_when_the_login_depends_on_it() {
    ConnectorFile connector =
        PIPELINE
            .packagedConnector()
            .with("database.connection.factory.class", "example.Connections");

    assertThat(PIPELINE.rest().validate(connector).toString())
        .doesNotContain("do not use database.connection.factory.class");
    assertThat(PIPELINE.rest().validate(connector.without("database.password")).toString())
        .contains("do not use database.connection.factory.class");
  }

  @Test
  void should_refuse_a_driver_property_when_the_polling_relay_depends_on_it() {
    ConnectorFile connector =
        PIPELINE.packagedConnector("outbox-polling.json").with("driver.targetServerType", "any");

    assertThat(PIPELINE.rest().validate(connector).toString())
        .contains("sets this property itself");
  }

  /** A polling relay would use our own socket factory only if it listens. */
  private static void enableNotifications() throws Exception {
    for (String database : List.of("polling", "embedded")) {
      try (Connection owner = PIPELINE.stack().postgres().dataSource(database).getConnection();
          var statement = owner.createStatement()) {
        statement.execute("SELECT outbox_notify(true)");
      }
    }
    String connect = " --connect " + PIPELINE.stack().connect().worker(0).restUrl();
    outboxctl(
        "install --yes --connector polling --set notify.enabled=true" + connect + url("polling"));
  }

  /** The plugin gets the new token only after the server has rejected each component's old one. */
  private void expireToken() throws Exception {
    Path log = PIPELINE.stack().postgres().logFile();
    int seen = Files.readString(log).length();
    String next = TOKEN + written;
    write();
    PIPELINE.run(
        "ALTER ROLE bearer PASSWORD '%s'".formatted(next),
        "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'bearer'");
    write();
    for (String database : Stream.concat(RELAYED.stream(), Stream.of("shop")).toList()) {
      Wait.require(
          "a rejected login to " + database,
          GENEROUS,
          () -> Files.readString(log).substring(seen).contains(database + ":28P01:"));
    }
    Files.writeString(TOKEN_FILE, next);
  }

  private void spill() throws Exception {
    // No connector reads the pipeline's own slot, so it would keep the same WAL.
    PIPELINE.run("SELECT pg_drop_replication_slot('outbox')");
    PIPELINE.rest().stop("plain");
    awaitRow("pg_replication_slots WHERE slot_name = 'plain' AND NOT active");
    write();
    PIPELINE.run("SELECT pg_switch_wal()", "CHECKPOINT");
    awaitRow(
        "pg_replication_slots WHERE slot_name = 'plain' AND restart_lsn < ALL (SELECT restart_lsn FROM pg_replication_slots WHERE slot_name <> 'plain')");
    assertThat(outboxctl("spill --yes --output json" + url("plain")))
        .contains('"' + SpillCommand.DROPPED + '"');
    PIPELINE.rest().resume("plain");
  }

  private void write() throws SQLException {
    written++;
    for (String database : RELAYED) {
      try (Connection service = PIPELINE.stack().postgres().dataSource(database).getConnection()) {
        service.setAutoCommit(false);
        PIPELINE
            .writer()
            .appendAll(
                service, List.of(OutboxEvent.of(database, "1", "Counted", "[" + written + "]")));
        service.commit();
      }
    }
  }

  private void awaitRecovery() {
    List<String> expected = IntStream.rangeClosed(1, written).mapToObj(n -> "[" + n + "]").toList();
    for (String database : RELAYED) {
      try (TopicReader topic = PIPELINE.reader(database + ".events")) {
        assertThat(topic.awaitText("[" + written + "]").stream().map(TopicReader::value).distinct())
            .as(database)
            .containsExactlyElementsOf(expected);
      }
    }
    awaitRow("pg_stat_activity WHERE application_name = 'outbox-replication-slot-monitor'");
  }

  private static void awaitRow(String from) {
    Wait.require(from, GENEROUS, () -> !PIPELINE.watch("SELECT 1 FROM " + from).isEmpty());
  }

  private static void installConnector(String name, String options) throws Exception {
    install(
        name,
        options
            + " --name %s --connect %s --set topic.creation.default.replication.factor=1"
                .formatted(name, PIPELINE.stack().connect().worker(0).restUrl()));
    assertThat(PIPELINE.rest().config(name).toString())
        .contains(PLUGIN)
        .doesNotContain("database.password");
  }

  private static void install(String database, String options) throws Exception {
    PIPELINE.stack().postgres().createDatabase(database);
    outboxctl("install --yes --schema public --db-user bearer" + url(database) + options);
  }

  private static String outboxctl(String arguments) throws Exception {
    String output = Tools.run(0, TOOLS.resolve("outboxctl.jar").toString(), arguments);
    assertThat(output).doesNotContain(TOKEN);
    return output;
  }

  private static ChildProcess start(String tool, String arguments) {
    return ChildProcess.start(
        tool,
        Tools.command(TOOLS.resolve(tool + ".jar").toString(), arguments),
        Map.of(),
        TOOLS,
        PIPELINE.stack().workFolder().log(tool));
  }

  private static String url(String database) {
    return " --url %s?user=bearer&%s"
        .formatted(PIPELINE.stack().postgres().jdbcUrl(database), SOCKETS);
  }

  private static String settings(String parameters) {
    return ("&" + parameters).replace("&", " --set driver.");
  }

  private static Path pluginJar() {
    Path jar = TOOLS.resolve("lib/tokens.jar");
    String entry = PLUGIN.replace('.', '/') + ".class";
    try (InputStream in = FileTokens.class.getResourceAsStream("/" + entry)) {
      Files.createDirectories(jar.getParent());
      try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar))) {
        out.putNextEntry(new JarEntry(entry));
        in.transferTo(out);
      }
      return jar;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
