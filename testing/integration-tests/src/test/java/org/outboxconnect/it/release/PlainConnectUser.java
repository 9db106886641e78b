package org.outboxconnect.it.release;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.UUID;
import java.util.regex.Pattern;
import org.outboxconnect.it.cdc.TopicReader;
import org.outboxconnect.it.monitor.Receiver;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.Wait;

/** Follows the steps of docs/guides/install.md that need no outboxctl. */
final class PlainConnectUser extends PageReader {

  private static final String UUID = "\\p{XDigit}{8}-[-\\p{XDigit}]{27}";
  private static final String ALERT = "oldest_unpublished_too_old";

  private final Receiver chat = new Receiver();

  PlainConnectUser(Path release, Path home) throws IOException, SQLException {
    super(release, home, "docs/guides/install.md");
  }

  void installsTheJars() throws IOException {
    installsThePlugin();
    assertThat(paste("/connector-plugins")).contains("OutboxCdcSource");
  }

  void preparesTheDatabase() throws IOException {
    paste("outbox-connect-tools");
    paste("schema/install");
    assertThat(paste("schema/admin")).doesNotContain("WARNING");

    pasteAndEnterPasswords();
  }

  void postsTheConnector() throws IOException {
    ConnectorFile shown = ConnectorFile.parse(marked("connector"));
    ConnectorFile preset =
        ConnectorFile.parse(terminal.run("cat connector-configs/outbox-cdc.json"));
    assertThat(shown.keys())
        .isEqualTo(preset.keys())
        .filteredOn(key -> !shown.value(key).equals(preset.value(key)))
        .hasSize(5) // the password differs in the folder of this test's secrets
        .allMatch(key -> key.startsWith("database."));

    terminal.save("outbox.json", marked("connector"));
    assertThat(paste("@outbox.json")).doesNotContain("error_code");
    stack.connect().rest().awaitRunning("outbox");
    assertThat(paste("/status")).contains("RUNNING");
  }

  void writesAndReadsAnEvent() throws IOException {
    String id =
        Pattern.compile(UUID).matcher(paste("outbox_write")).results().toList().get(0).group();

    assertThat(paste("kafka-console-consumer.sh")).contains(marked("record").replaceAll(UUID, id));
  }

  void getsAnAlert() throws IOException {
    terminal.save(
        "monitor.yaml", marked("monitor").replace("https://chat.example.com/", chat.url()));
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

  @Override
  public void close() {
    super.close();
    chat.close();
  }
}
