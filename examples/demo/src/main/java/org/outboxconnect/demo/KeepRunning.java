package org.outboxconnect.demo;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.stack.EmbeddedStack;
import org.outboxconnect.stack.connect.ConnectWorker;
import org.outboxconnect.stack.postgres.PostgresServer;

/** {@code --keep-running}: prints the addresses and commands to try, and waits for Ctrl-C. */
final class KeepRunning {

  private static final String INSTRUCTIONS =
      """

      Still running:
        PostgreSQL  %s  (user %s, password %s)
        Kafka       %s
        Connect     %s

      In another terminal, write an event:
        %6$s sql "%7$s"
      Then read the events of order 42 from topic order.events:
        %6$s read 42

      %9$s, paste these lines there:
        export JDBC_URL=%1$s BOOTSTRAP_SERVERS=%4$s
        export DATABASE_URL=%8$s CONNECT_URL=%5$s

      Ctrl-C stops and removes everything.
      """;

  /** The aggregate type, aggregate ID, event type and payload, for a shell's double quotes. */
  private static final String EVENT = "'order', '42', 'OrderPlaced', '{\\\"total\\\": 7}'";

  private KeepRunning() {}

  /** Returns only when the thread is interrupted; the JVM's end cleans up otherwise. */
  static void untilInterrupted(
      EmbeddedStack stack, Shop database, DemoOptions options, PrintStream err) throws IOException {
    String bootstrapServers = stack.broker().bootstrapServers();
    Path arguments = writeArgumentFile(database.url(), bootstrapServers);
    Path java = Path.of(System.getProperty("java.home"), "bin", "java");
    err.print(
        INSTRUCTIONS.formatted(
            database.url(),
            DemoDatabase.SERVICE,
            DemoStack.PASSWORD,
            bootstrapServers,
            options.relay() == RelayKind.EMBEDDED ? "none" : restUrl(stack),
            shellWord(java.toString()) + " " + shellWord("@" + arguments),
            options.oneTable()
                ? oneTableWrite(options.mode())
                : "SELECT outbox_connect.%s(%s)".formatted(writeFunction(options.mode()), EVENT),
            superuserUrl(stack.postgres()),
            options.oneTable() ? "For your own programs" : "For the getting-started guide"));
    err.flush();
    try {
      new CountDownLatch(1).await();
    } catch (InterruptedException requestToStop) {
      // The flag stays cleared, because stopping the stack waits for processes.
      Files.delete(arguments);
    }
  }

  /** The address of a worker that has not been killed. */
  private static String restUrl(EmbeddedStack stack) {
    return stack.connect().workers().stream()
        .filter(ConnectWorker::alive)
        .findFirst()
        .orElseThrow()
        .restUrl();
  }

  private static String superuserUrl(PostgresServer server) {
    return "postgres://%s:%s@127.0.0.1:%d/%s"
        .formatted(server.user(), server.password(), server.port(), DemoDatabase.NAME);
  }

  /** An argument file for the java launcher keeps the class path out of the printed commands. */
  private static Path writeArgumentFile(String jdbcUrl, String bootstrapServers)
      throws IOException {
    Path file = Files.createTempFile("outbox-demo-", ".args").toAbsolutePath();
    file.toFile().deleteOnExit();
    return Files.write(
        file,
        Stream.of(
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                DemoClient.class.getName(),
                jdbcUrl,
                bootstrapServers)
            .map(argument -> '"' + argument.replace("\\", "\\\\").replace("\"", "\\\"") + '"')
            .toList());
  }

  /** The driver runs both statements in one transaction. */
  private static String oneTableWrite(OutboxMode mode) {
    UUID id = UUID.randomUUID();
    String insert =
        "INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload) VALUES (%s, %s) RETURNING id";
    return mode == OutboxMode.RETAINED
        ? insert.formatted("gen_random_uuid()", EVENT)
        : insert.formatted("'" + id + "'", EVENT) + "; DELETE FROM outbox WHERE id = '" + id + "'";
  }

  private static String writeFunction(OutboxMode mode) {
    return mode == OutboxMode.RETAINED ? "outbox_append" : "outbox_write";
  }

  private static String shellWord(String word) {
    return word.matches("[\\w@/.+-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }
}
