package org.outboxconnect.it.release;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.IntStream;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.it.cdc.TopicReader;
import org.outboxconnect.stack.connect.ConnectRest;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.Wait;

/** Follows the four steps of the README, with every default. */
final class ReadmeUser extends PageReader {

  private static final int WAITING = 50;

  private final ConnectRest rest = stack.connect().rest();

  ReadmeUser(Path release, Path home) throws IOException, SQLException {
    super(release, home, "README.md");
    stack.postgres().set("log_statement", "all");
  }

  void installs(String option) throws IOException {
    String command = next("outboxctl install").replace(" install", " install" + option);

    assertThat(terminal.run(confirmed(command))).contains("was delivered");
  }

  void installsAndPostsTheConnector() throws IOException {
    terminal.run(confirmed(next("outboxctl install").replaceFirst("(?s)\\\\\n *--connect.*", "")));
    terminal.run(marked("post").replace("|\n", "| sed s,%s,%s, |\n".formatted(SECRETS, secrets)));
    rest.awaitRunning("outbox");
  }

  void writesAndReadsAnEvent() throws IOException {
    assertThat(paste("kafka-console-consumer.sh")).contains("{}");
  }

  void writesWithTheOneTableWriter() throws SQLException {
    next("outbox_write");
    write(OutboxWriter.builder().oneTable().build(), List.of("\"placed\""));
    try (TopicReader topic = orders()) {
      topic.awaitText("placed");
    }
    assertThat(query(stack.postgres(), "SELECT count(*) FROM outbox")).containsExactly("0");
  }

  void getsAnAlert() throws IOException {
    try (ChildProcess monitor = terminal.start(next("replication-slot-monitor"))) {
      awaitAlert(monitor, "connector_stopped");
    }
  }

  void findsNoPasswordInTheLogOrTheConnector() throws IOException {
    String[] passwords =
        terminal.run("echo $OUTBOX_DB_PASSWORD $MONITOR_DB_PASSWORD").strip().split(" ", -1);

    assertThat(passwords).hasSize(2).doesNotHaveDuplicates();
    assertThat(Files.readString(stack.postgres().logFile()) + rest.config("outbox"))
        .contains("CREATE ROLE")
        .doesNotContain(passwords);
  }

  /** The connector is still stopped, and the standby has every commit but no slot. */
  void losesNothingInAFailover() throws SQLException {
    PostgresServer standby = stack.postgres().startStandby();
    List<String> waiting = IntStream.rangeClosed(1, WAITING).mapToObj(String::valueOf).toList();
    write(OutboxWriter.builder().table("outbox_connect.outbox").build(), waiting);
    String hasAll =
        "SELECT pg_last_wal_replay_lsn() >= '%s'"
            .formatted(query(stack.postgres(), "SELECT pg_current_wal_lsn()").getFirst());
    Wait.require("the standby to follow", GENEROUS, () -> query(standby, hasAll).contains("t"));

    stack.postgres().kill();
    standby.promote();
    assertThat(query(standby, "SELECT slot_name FROM pg_replication_slots")).isEmpty();
    rest.put(
        ConnectorFile.of("outbox", rest.config("outbox"))
            .with("database.port", String.valueOf(standby.port())));
    rest.resume("outbox");

    try (TopicReader topic = orders()) {
      assertThat(topic.awaitText(waiting.getLast()).stream().map(TopicReader::value).distinct())
          .filteredOn(value -> !value.equals("{}"))
          .isEqualTo(waiting);
    }
  }

  private TopicReader orders() {
    return new TopicReader(stack.broker().bootstrapServers(), "order.events");
  }

  private void write(OutboxWriter writer, List<String> payloads) throws SQLException {
    try (Connection connection = stack.postgres().dataSource("shop").getConnection()) {
      Queries.execute(connection, "SET ROLE my_service");
      connection.setAutoCommit(false);
      for (String payload : payloads) {
        writer.append(connection, OutboxEvent.of("order", "o-42", "OrderPlaced", payload));
        connection.commit();
      }
    }
  }

  private static List<String> query(PostgresServer server, String sql) throws SQLException {
    try (Connection admin = server.dataSource("shop").getConnection()) {
      return Queries.query(admin, sql, row -> row.getString(1));
    }
  }
}
