package org.outboxconnect.it.release;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.regex.Pattern;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.it.cdc.TopicReader;
import org.outboxconnect.it.monitor.Receiver;
import org.outboxconnect.stack.EmbeddedStack;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.FreePorts;
import org.outboxconnect.stack.process.Wait;

/**
 * Pastes the commands of docs/guides/kafka-connect.md in their order, and changes only addresses.
 * The worker starts without our plugin, our properties and config providers.
 */
final class PlainConnectUser implements AutoCloseable {

  private static final String UUID = "\\p{XDigit}{8}-[-\\p{XDigit}]{27}";
  private static final String ALERT = "oldest_unpublished_too_old";

  private final Receiver chat = new Receiver();
  private final EmbeddedStack stack;
  private final Terminal terminal;
  private final String page;
  private final Queue<String> commands;

  PlainConnectUser(Path release, Path home) throws IOException, SQLException {
    Path plugins = Files.createDirectory(home.resolve("plugins"));
    stack =
        EmbeddedStack.builder().pluginFolder(plugins).workerSetting("config.providers", "").start();
    page =
        Files.readString(CdcPipeline.root().resolve("docs/guides/kafka-connect.md"))
            .replace("5432", Integer.toString(stack.postgres().port()))
            .replace("db.example.com", stack.postgres().host())
            .replace("/opt/connect/plugins", plugins.toString())
            .replace("http://localhost:8083", stack.connect().worker(0).restUrl())
            .replace("localhost:9092", stack.broker().bootstrapServers())
            .replace("https://chat.example.com/", chat.url());
    commands = new ArrayDeque<>(blocks("bash"));
    terminal = new Terminal(home);
    terminal.run("ln -s '%s'/*.tar.gz .".formatted(release));
    terminal.run("export OUTBOX_MONITOR_LISTEN=127.0.0.1:" + FreePorts.next());
    provideDatabase();
    provideConsoleConsumer();
  }

  private void provideDatabase() throws IOException, SQLException {
    try (Connection connection = stack.postgres().connect();
        Statement statement = connection.createStatement()) {
      statement.execute("CREATE ROLE admin SUPERUSER LOGIN PASSWORD 'secret'");
      statement.execute("CREATE ROLE my_service LOGIN");
      statement.execute("CREATE DATABASE shop OWNER my_service");
    }
    terminal.run("export PGPASSWORD=secret PSQLRC=none");
  }

  /** Kafka publishes the tool's classes to Maven, but not its script. */
  private void provideConsoleConsumer() throws IOException {
    Path broker = CdcPipeline.root().resolve("testing/embedded-stack/runtimes/kafka-4.4");
    String classPath =
        Files.readString(broker.resolve("target/classpath")).strip()
            + ":"
            + Path.of("target/kafka-tools/*").toAbsolutePath();
    terminal.save(
        "kafka-console-consumer.sh",
        """
        #!/bin/sh
        exec java -cp '%s' org.apache.kafka.tools.consumer.ConsoleConsumer --timeout-ms %d "$@"
        """
            .formatted(classPath, GENEROUS.toMillis()));
    terminal.run("chmod +x kafka-console-consumer.sh; PATH=$PWD:$PATH");
  }

  void installsTheJars() throws IOException {
    paste("tar");
    stack.connect().worker(0).stop();
    stack.connect().worker(0).start();
    assertThat(paste("/connector-plugins")).contains("OutboxCdcSource");
  }

  void preparesTheDatabase() throws IOException {
    paste("outbox-connect-tools");
    paste("schema/install");
    assertThat(paste("schema/admin")).doesNotContain("WARNING");
    paste("outbox_set_copy_after");
    paste("CREATE ROLE");
  }

  void postsTheConnector() throws IOException {
    ConnectorFile shown = ConnectorFile.parse(blocks("json").get(0));
    ConnectorFile preset =
        ConnectorFile.parse(terminal.run("cat connector-configs/outbox-cdc.json"));
    assertThat(shown.keys())
        .isEqualTo(preset.keys())
        .filteredOn(key -> !shown.value(key).equals(preset.value(key)))
        .hasSize(5)
        .allMatch(key -> key.startsWith("database."));

    terminal.save("outbox.json", blocks("json").get(0));
    assertThat(paste("@outbox.json")).doesNotContain("error_code");
    stack.connect().rest().awaitRunning("outbox");
    assertThat(paste("/status")).contains("RUNNING");
  }

  void writesAndReadsAnEvent() throws IOException {
    String id =
        Pattern.compile(UUID).matcher(paste("outbox_write")).results().toList().get(0).group();

    assertThat(paste("kafka-console-consumer.sh"))
        .contains(blocks("text").get(0).replaceAll(UUID, id));
  }

  void getsAnAlert() throws IOException {
    terminal.save("monitor.yaml", blocks("yaml").get(0));
    try (ChildProcess monitor = terminal.start(next("replication-slot-monitor"));
        TopicReader topic = new TopicReader(stack.broker().bootstrapServers(), "order.events")) {
      paste("/stop");
      awaitChat("[WARNING]", monitor);

      paste("/resume");
      assertThat(topic.awaitText("{}"))
          .extracting(event -> TopicReader.header(event, "eventType"))
          .startsWith("OrderPlaced")
          .endsWith("OrderPaid");
      awaitChat("[RESOLVED]", monitor);
      assertThat(monitor.logTail(100)).contains("Alert " + ALERT);
    }
  }

  private void awaitChat(String state, ChildProcess monitor) {
    boolean hasArrived =
        Wait.until(
            Duration.ofMinutes(4),
            () ->
                chat.chatTexts().stream()
                    .anyMatch(text -> text.startsWith(state) && text.contains(ALERT)));
    assertThat(hasArrived)
        .as("%s in %s%n%s", state, chat.chatTexts(), monitor.logTail(40))
        .isTrue();
  }

  List<String> remainingCommands() {
    return List.copyOf(commands);
  }

  private String paste(String expectedPart) throws IOException {
    return terminal.run(next(expectedPart));
  }

  private String next(String expectedPart) {
    assertThat(commands.peek()).as("The page's next command").contains(expectedPart);
    return commands.remove();
  }

  private List<String> blocks(String language) {
    return Pattern.compile("(?ms)^```" + language + "\n(.*?)^```$")
        .matcher(page)
        .results()
        .map(block -> block.group(1))
        .toList();
  }

  @Override
  public void close() {
    terminal.close();
    chat.close();
    stack.close();
  }
}
