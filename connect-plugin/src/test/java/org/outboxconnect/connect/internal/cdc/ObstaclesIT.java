package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.connect.internal.cdc.DrivenCdcTask.range;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.postgres.CdcConnection;
import org.postgresql.PGConnection;

/** The table supplies the events while a valid slot does not, and the slot stays where it is. */
@Tag("extended")
class ObstaclesIT {

  private static final String INSERT =
      "INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload, published_at) VALUES (gen_random_uuid(), 'order', 'b', 'E', '%d', %s)";
  private static final String SLOT = "SELECT confirmed_flush_lsn FROM pg_replication_slots";

  @AutoClose private CdcDatabase database;

  @BeforeEach
  void create() throws SQLException {
    database = new CdcDatabase();
  }

  @Test
  @Tag("ci")
  void should_deliver_beside_another_reader_and_later_send_what_exists_only_in_the_slot()
      throws Exception {
    database.run(
        "CREATE ROLE direct_writer LOGIN", "GRANT INSERT, DELETE ON outbox TO direct_writer");
    Connection other = otherReader();
    List<String> position = database.texts(SLOT);
    database.run(
        "SELECT outbox_write('order', 'b', 'E', '101'); SET CONSTRAINTS ALL IMMEDIATE; TRUNCATE outbox",
        "SELECT outbox_write('order', 'b', 'E', '102'); DELETE FROM outbox",
        INSERT.formatted(103, "NULL") + "; UPDATE outbox SET published_at = now()",
        INSERT.formatted(104, "now()"));
    database.write("outbox_write", 1, 5);
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      try (other) {
        assertThat(task.await(5)).isEqualTo(range(1, 5));
        database.write("outbox_append", 6, 9);
        assertThat(task.await(9)).isEqualTo(range(1, 9));
        assertThat(database.status("problem_code")).isEqualTo("slot_stalled");
        assertThat(database.status("problem")).contains("another process", "from the table");
        assertThat(database.texts(SLOT)).isEqualTo(position);
      }

      awaitSlotSupplying(task);
      database.write("outbox_write", 10, 10);
      assertThat(task.await(14)).containsExactly(1, 2, 3, 4, 5, 6, 7, 8, 9, 101, 102, 103, 104, 10);
      assertThat(database.status("possible_gap")).isNull();
    } finally {
      database.run("DROP OWNED BY direct_writer", "DROP ROLE direct_writer");
    }
  }

  @Test
  void should_deliver_while_the_stream_stands_still_without_an_error() throws Exception {
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      database.awaitStreaming(task);
      String sender = database.texts("SELECT active_pid FROM pg_replication_slots").get(0);
      signal("STOP", sender);
      try {
        database.write("outbox_write", 1, 5);
        assertThat(task.await(5)).isEqualTo(range(1, 5));
        database.write("outbox_write", 6, 9);
        assertThat(task.await(9)).isEqualTo(range(1, 9));
        assertThat(database.status("problem")).contains("it lags");
      } finally {
        signal("CONT", sender);
      }

      awaitSlotSupplying(task);
      database.write("outbox_write", 10, 10);
      assertThat(task.await(10)).isEqualTo(range(1, 10));
      assertThat(task.count("sessions-opened-total")).as("the stream has stayed open").isOne();
    }
  }

  @Test
  void should_deliver_while_the_role_lacks_replication() throws Exception {
    database.run("CREATE ROLE revoked LOGIN REPLICATION PASSWORD 'secret' IN ROLE outbox_relay");
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings("database.user", "revoked"))) {
      database.awaitStreaming(task);
      database.revokeReplication("revoked");
      database.write("outbox_write", 1, 5);

      assertThat(task.await(5)).isEqualTo(range(1, 5));
      assertThat(database.status("problem")).contains("lacks REPLICATION", "from the table");

      database.run("ALTER ROLE revoked REPLICATION");
      awaitSlotSupplying(task);
      database.write("outbox_write", 6, 6);
      assertThat(task.await(6)).isEqualTo(range(1, 6));
      assertThat(database.status("possible_gap")).isNull();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "exactly-once",
        "ALTER SEQUENCE outbox_position_seq CACHE 100",
        "ALTER TABLE outbox DISABLE TRIGGER outbox_order; ALTER TABLE outbox ENABLE TRIGGER outbox_order",
        "ALTER TABLE outbox DISABLE TRIGGER outbox_removed_by_delete; SELECT outbox_regenerate()",
        "ALTER TABLE outbox ENABLE ROW LEVEL SECURITY",
        "REVOKE SELECT ON outbox FROM outbox_relay"
      })
  void should_wait_for_the_slot_if_the_table_is_no_substitute(String reason) throws Exception {
    boolean isExactlyOnce = reason.equals("exactly-once");
    Connection other = otherReader();
    database.run(isExactlyOnce ? "SELECT" : reason);
    database.write("outbox_write", 1, 5);
    try (DrivenCdcTask task =
        new DrivenCdcTask(
            database.settings("exactly.once.support", isExactlyOnce ? "required" : null))) {
      try (other) {
        task.pollUntil(() -> "slot_stalled".equals(database.status("problem_code")));
        assertThat(database.status("problem")).contains("They wait");
        if (reason.contains("outbox_removed_by")) {
          assertThat(database.status("problem")).contains("outbox_regenerate");
        } else if (reason.contains("CACHE")) {
          assertThat(database.status("problem")).contains("CACHE 1 ");
        }
        assertThat(task.payloads).isEmpty();
      }

      assertThat(task.await(5)).isEqualTo(range(1, 5));
      task.pollUntil(() -> !"slot_stalled".equals(database.status("problem_code")));
    }
  }

  @Test
  @Tag("ci")
  void should_keep_the_order_of_a_transaction_that_is_open_while_the_publication_is_repaired()
      throws Exception {
    String write = "SELECT outbox_write('order', 'a', 'E', '%d')";
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings());
        Connection slow = database.connect()) {
      database.awaitStreaming(task);
      database.run("ALTER PUBLICATION outbox DROP TABLE outbox");
      slow.setAutoCommit(false);
      CdcDatabase.run(slow, "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE", write.formatted(1));
      database.run("ALTER PUBLICATION outbox ADD TABLE outbox");
      CdcDatabase.run(slow, write.formatted(2));
      task.pollUntil(() -> task.count("sessions-opened-total") > 1);
      database.awaitStreaming(task);
      slow.commit();

      assertThat(task.await(2)).containsExactly(1, 2);
      awaitSlotSupplying(task);
    }
  }

  @Test
  @Tag("ci")
  void should_stream_a_slot_that_becomes_ready_between_the_two_steps_of_a_check() throws Exception {
    // The first step finds the slot incomplete, and the second finds nothing to explain.
    database.run(
        "ALTER FUNCTION outbox_slot_check RENAME TO real_check",
        "CREATE SEQUENCE checks",
        "GRANT USAGE ON checks TO PUBLIC",
        """
        CREATE FUNCTION outbox_slot_check(regclass, text, text, text) RETURNS text LANGUAGE sql
        RETURN CASE nextval('checks') WHEN 1 THEN 'slot_incomplete' ELSE real_check($1, $2, $3, $4) END\
        """);

    assertThat(database.texts("SELECT kind FROM outbox_cdc_check('outbox', 'outbox')"))
        .containsExactly("heartbeat", "outbox");
  }

  private void awaitSlotSupplying(DrivenCdcTask task) throws Exception {
    task.pollUntil(() ->
        database.status("problem") == null
            && database.has("SELECT 1 FROM outbox_baselines WHERE baseline < 1e18"));
  }

  /** Holds the slot, and confirms nothing. */
  private Connection otherReader() throws SQLException {
    CdcConfig config = new CdcConfig(database.settings());
    Connection connection = CdcConnection.connectForReplication(config, config.driverProperties());
    connection
        .unwrap(PGConnection.class)
        .getReplicationAPI()
        .replicationStream()
        .logical()
        .withSlotName("outbox")
        .withSlotOption("proto_version", 1)
        .withSlotOption("publication_names", "outbox")
        .start();
    return connection;
  }

  private static void signal(String name, String pid) throws Exception {
    assertThat(new ProcessBuilder("kill", "-" + name, pid).start().waitFor()).isZero();
  }
}
