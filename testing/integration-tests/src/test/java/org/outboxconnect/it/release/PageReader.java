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
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.stack.EmbeddedStack;
import org.outboxconnect.stack.EmbeddedStackBuilder;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.FreePorts;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.testing.Manual;
import org.outboxconnect.testing.Manual.Block;

/**
 * Pastes the commands that a page marks as {@code walkthrough} in their order, and changes only
 * addresses. The worker starts without our plugin and our properties, and has only the config
 * providers of the page's properties.
 */
abstract class PageReader implements AutoCloseable {

  static final String SECRETS = "/etc/outbox/secrets";

  final Path secrets;
  final EmbeddedStack stack;
  final Terminal terminal;
  private final String page;
  private final Queue<String> commands;

  PageReader(Path release, Path home, String file) throws IOException, SQLException {
    Path plugins = Files.createDirectory(home.resolve("plugins"));
    secrets = Files.createDirectory(home.resolve("secrets"));
    String text = Manual.read(file).replace(SECRETS, secrets.toString());
    EmbeddedStackBuilder builder =
        EmbeddedStack.builder().pluginFolder(plugins).workerSetting("config.providers", "");
    if (text.contains("<!-- command: worker -->")) {
      Manual.blocks(text, "worker")
          .get(0)
          .code()
          .lines()
          .map(line -> line.split("=", 2))
          .forEach(setting -> builder.workerSetting(setting[0], setting[1]));
    }
    stack = builder.start();
    page =
        text.replace("5432", Integer.toString(stack.postgres().port()))
            .replace("db.example.com", stack.postgres().host())
            .replace("/opt/connect/plugins", plugins.toString())
            .replace("-o kafka", "-o " + System.getProperty("user.name"))
            .replace("http://localhost:8083", stack.connect().worker(0).restUrl())
            .replace("localhost:9092", stack.broker().bootstrapServers());
    commands =
        new ArrayDeque<>(Manual.blocks(page, "walkthrough").stream().map(Block::code).toList());
    terminal = new Terminal(home);
    terminal.run("ln -s '%s'/*.tar.gz .".formatted(release));
    terminal.run("export OUTBOX_MONITOR_LISTEN=127.0.0.1:" + FreePorts.next());
    provideDatabase();
    provideConsoleConsumer();
  }

  private void provideDatabase() throws IOException, SQLException {
    stack.postgres().set("outbox.shared_roles", "off"); // the default, which other tests change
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

  void installsThePlugin() throws IOException {
    paste("tar");
    stack.connect().worker(0).stop();
    stack.connect().worker(0).start();
  }

  List<String> remainingCommands() {
    return List.copyOf(commands);
  }

  String paste(String expectedPart) throws IOException {
    return terminal.run(next(expectedPart));
  }

  /** Answers the prompts of psql, which reads its standard input if it has no terminal. */
  void pasteAndEnterPasswords() throws IOException {
    terminal.run(
        "printf '%s\\n' $OUTBOX_DB_PASSWORD{,} $MONITOR_DB_PASSWORD{,} | setsid -w "
            + next("\\password"));
  }

  /** Confirms the plan of the command, which has no terminal here. */
  static String confirmed(String command) {
    return command.replaceFirst("outboxctl (un)?install", "$0 --yes");
  }

  void awaitAlert(ChildProcess monitor, String alert) {
    boolean hasAlerted =
        Wait.until(Duration.ofMinutes(3), () -> monitor.logTail(100).contains("Alert " + alert));
    assertThat(hasAlerted).as(monitor.logTail(40)).isTrue();
  }

  String next(String expectedPart) {
    assertThat(commands.peek()).as("The page's next command").contains(expectedPart);
    return commands.remove();
  }

  /** The block with this marker, with the addresses of this test's servers. */
  final String marked(String name) {
    return Manual.blocks(page, name).get(0).code();
  }

  @Override
  public void close() {
    terminal.close();
    stack.close();
  }
}
