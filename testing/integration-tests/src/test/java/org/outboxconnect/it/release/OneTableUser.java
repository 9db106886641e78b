package org.outboxconnect.it.release;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.it.cdc.TopicReader;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.Wait;

/** Follows docs/guides/one-table.md. */
final class OneTableUser extends PageReader {

  private static final String PRESET = "connector-configs/outbox-one-table.json";

  private final OutboxWriter writer = OutboxWriter.builder().oneTable().build();
  private final Inbox inbox = Inbox.forConsumer("shipping");
  private final UUID applied = UUID.randomUUID();

  OneTableUser(Path release, Path home) throws IOException, SQLException {
    super(release, home, "docs/guides/one-table.md");
  }

  void createsTheTableAndTheConnector() throws IOException {
    paste("outbox-connect-tools");
    assertThat(paste("repair.sql")).doesNotContain("WARNING");
    pasteAndEnterPasswords();
    terminal.save(PRESET, terminal.run("cat " + PRESET).replace(SECRETS, secrets.toString()));
    assertThat(paste(PRESET)).doesNotContain(terminal.run("printf %s $OUTBOX_DB_PASSWORD"));
    stack.connect().rest().awaitRunning("outbox");
  }

  void writesAndReadsAnEvent() throws IOException, SQLException {
    assertThat(paste("kafka-console-consumer.sh")).contains("{\"total\": 12.5}");
    delivers(writer, "by the writer");
    assertThat(query("SELECT count(*) FROM outbox")).containsExactly("0");
  }

  void getsAnAlert() throws IOException {
    try (ChildProcess monitor = terminal.start(next("replication-slot-monitor"))) {
      paste("/stop");
      awaitAlert(monitor, "connector_stopped");
      paste("/resume");
      stack.connect().rest().awaitRunning("outbox");
    }
  }

  /** Reads the catalog, because the machine's pg_dump can be older than the server. */
  void findsOnlyTheTableAndThePublication() throws SQLException {
    assertThat(
            query(
                """
                SELECT (pg_identify_object(class, oid, 0)).type || ' ' || (pg_identify_object(class, oid, 0)).identity
                FROM (
                  SELECT tableoid, oid FROM pg_class WHERE relkind NOT IN ('i', 't')
                  UNION ALL SELECT tableoid, oid FROM pg_namespace UNION ALL SELECT tableoid, oid FROM pg_publication
                  UNION ALL SELECT tableoid, oid FROM pg_proc UNION ALL SELECT tableoid, oid FROM pg_trigger
                  UNION ALL SELECT tableoid, oid FROM pg_authid WHERE NOT rolcanlogin) AS objects (class, oid)
                WHERE oid >= 16384\
                """))
        .containsExactlyInAnyOrder("table public.outbox", "publication outbox");
  }

  void addsAnInboxAndDeletesOldRows() throws IOException, SQLException {
    paste("CREATE TABLE inbox");
    assertThat(record(inbox, applied)).isEqualTo(InboxOutcome.FIRST_TIME);
    terminal.run(
        """
        psql -v ON_ERROR_STOP=1 -c "INSERT INTO outbox VALUES (gen_random_uuid(), 'old', '1', 'Retained', '{}', '{}', '2020-01-01')"
        """);

    assertThat(paste("DELETE FROM outbox").lines()).containsExactly("DELETE 1");
    assertThat(record(inbox, applied)).isEqualTo(InboxOutcome.DUPLICATE);
  }

  void repairsALostSlot() throws IOException, SQLException {
    invalidateTheSlot();
    write(writer, "without a slot");
    assertThat(query("SELECT count(*) FROM outbox")).containsExactly("1");

    assertThat(paste("repair.sql")).contains("Sent 1 rows");

    awaitDelivery("without a slot");
    delivers(writer, "after the lost slot");
    assertThat(terminal.run(next("acknowledge.sql").replaceFirst("'20[^']*'", "'now'")))
        .contains("Acknowledged");
  }

  void addsAndRemovesASecondService() throws IOException, SQLException {
    assertThat(paste("billing")).doesNotContain("WARNING");
    delivers(OutboxWriter.builder().oneTable().table("billing.outbox").build(), "by billing");
    assertThat(query("SELECT count(*) FROM billing.outbox")).containsExactly("0");

    paste("-X DELETE");
    assertThat(query("SELECT slot_name FROM pg_replication_slots")).containsExactly("outbox");
  }

  private void invalidateTheSlot() throws SQLException {
    stack.postgres().set("max_slot_wal_keep_size", "0");
    Wait.require(
        "the slot to be lost",
        GENEROUS,
        () -> {
          execute("SELECT pg_logical_emit_message(true, 'other', ''), pg_switch_wal()");
          execute("CHECKPOINT");
          return query("SELECT wal_status FROM pg_replication_slots").contains("lost");
        });
    stack.postgres().set("max_slot_wal_keep_size", "-1");
  }

  void movesToTheFullInstallation() throws IOException, SQLException {
    terminal.run(confirmed(next("--adopt")));

    delivers(writer, "with the option");
    delivers(OutboxWriter.builder().table("outbox_connect.outbox").build(), "without the option");
    assertThat(
            query("SELECT concat(relay, problem, possible_gap) FROM outbox_connect.outbox_status"))
        .containsExactly("cdc");
  }

  void goesBackToOneTable() throws IOException, SQLException {
    terminal.run(confirmed(next("--to-one-table")));
    terminal.run(confirmed(next("uninstall")));

    delivers(writer, "after going back");
    assertThat(query("SELECT count(*) FROM outbox")).containsExactly("0");
  }

  void movesTheInbox() throws IOException, SQLException {
    terminal.run(confirmed(next("--inbox-only")));

    Inbox full = inbox.inSchema("outbox_connect");
    assertThat(record(full, applied)).isEqualTo(InboxOutcome.DUPLICATE);
    assertThat(record(full, UUID.randomUUID())).isEqualTo(InboxOutcome.FIRST_TIME);
  }

  private void delivers(OutboxWriter chosen, String text) throws SQLException {
    write(chosen, text);
    awaitDelivery(text);
  }

  private void write(OutboxWriter chosen, String text) throws SQLException {
    try (Connection service = service()) {
      chosen.append(service, OutboxEvent.of("order", "o-42", "OrderNoted", '"' + text + '"'));
      service.commit();
    }
  }

  private void awaitDelivery(String text) {
    try (TopicReader topic = new TopicReader(stack.broker().bootstrapServers(), "order.events")) {
      topic.awaitText(text);
    }
  }

  private InboxOutcome record(Inbox chosen, UUID message) throws SQLException {
    try (Connection service = service()) {
      InboxOutcome outcome = chosen.record(service, message);
      service.commit();
      return outcome;
    }
  }

  private Connection service() throws SQLException {
    Connection connection = stack.postgres().dataSource("shop").getConnection();
    Queries.execute(connection, "SET ROLE my_service");
    connection.setAutoCommit(false);
    return connection;
  }

  private void execute(String sql) throws SQLException {
    try (Connection admin = stack.postgres().dataSource("shop").getConnection()) {
      Queries.execute(admin, sql);
    }
  }

  private List<String> query(String sql) throws SQLException {
    try (Connection admin = stack.postgres().dataSource("shop").getConnection()) {
      return Queries.query(admin, sql, row -> row.getString(1));
    }
  }
}
