package org.outboxconnect.it.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.client.DuplicateEventException;
import org.outboxconnect.client.EndedTransactionException;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxException;
import org.outboxconnect.client.UnusableConnectionException;
import org.outboxconnect.client.consumer.DeadLetters;
import org.outboxconnect.client.consumer.TransactionPer;
import org.outboxconnect.it.cdc.TopicReader;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.sql.SqlProduct;
import org.outboxconnect.storeadmin.Finding;

/** The traps of MySQL and MariaDB. */
@SuppressWarnings({"try", "UnusedVariable"})
abstract class MySqlFamilyIT extends AnySqlDatabaseIT {

  MySqlFamilyIT(SqlProduct product) {
    super(product);
  }

  @Override
  void awaitBlocked(int connections) {
    Wait.require(
        "the lock waits",
        TestDatabase.PATIENCE,
        () ->
            database
                    .texts(
                        "SHOW GLOBAL STATUS WHERE variable_name = 'Innodb_row_lock_current_waits' AND value >= "
                            + connections)
                    .size()
                == 1);
  }

  /** Sets a global variable until the result is closed. */
  private AutoCloseable global(String name, String value) {
    String before = database.texts("SELECT @@global.%s + 0".formatted(name)).get(0);
    database.run("SET GLOBAL %s = %s".formatted(name, value));
    return () -> database.run("SET GLOBAL %s = %s".formatted(name, before));
  }

  @Test
  void should_roll_back_the_change_when_the_append_times_out_on_a_lock() throws Exception {
    try (Connection blocker = database.begin("");
        Connection connection = database.begin("")) {
      TestDatabase.run(blocker, "SELECT * FROM outbox FOR UPDATE");
      TestDatabase.run(connection, "SET innodb_lock_wait_timeout = 1");
      TestDatabase.effect(connection, "changed");
      assertThatThrownBy(() -> writer.append(connection, event("a", "1")))
          .isInstanceOfSatisfying(
              SQLException.class, e -> assertThat(e.getErrorCode()).isEqualTo(1205));
      connection.commit();
    }
    assertThat(database.effects()).isEmpty();
  }

  @Test
  void should_refuse_the_event_of_a_handler_that_has_caught_a_deadlock() throws Exception {
    database.run("CREATE TABLE locked (id INT PRIMARY KEY)", "INSERT INTO locked VALUES (1), (2)");
    try (Connection rival = database.begin("");
        Connection connection = database.begin("")) {
      // The server rolls back the smaller transaction.
      TestDatabase.run(
          rival,
          "INSERT INTO effect VALUES (0, '')" + ", (0, '')".repeat(200),
          "DELETE FROM locked WHERE id = 2");
      assertThatThrownBy(() ->
              Inbox.forConsumer("c")
                  .apply(
                      connection,
                      UUID.randomUUID(),
                      (guarded, id) -> {
                        TestDatabase.run(guarded, "DELETE FROM locked WHERE id = 1");
                        Future<?> waiting =
                            threads.submit(() -> {
                              TestDatabase.run(rival, "DELETE FROM locked WHERE id = 1");
                              return null;
                            });
                        awaitBlocked(1);
                        assertThatThrownBy(
                                () -> TestDatabase.run(guarded, "DELETE FROM locked WHERE id = 2"))
                            .hasMessageContaining("Deadlock");
                        waiting.get();
                        writer.append(guarded, event("a", "1"));
                      }))
          .isInstanceOf(EndedTransactionException.class);
      connection.commit();
    }
    assertThat(database.texts("SELECT id FROM outbox")).isEmpty();
  }

  @Test
  void should_not_start_the_snapshot_of_a_redrive_before_its_handler() throws Exception {
    createTopics();
    send("a1");
    try (AutoCloseable consumer =
        start(
            consumer().handler((connection, message) -> TestDatabase.run(connection, "invalid")))) {
      awaitSettled(0, 1);
    }

    DeadLetters.redrive(
        consumer()
            .handler((connection, message) -> {
              database.run("INSERT INTO effect VALUES (1, 'concurrent')");
              try (Statement statement = connection.createStatement();
                  ResultSet rows = statement.executeQuery("SELECT what FROM effect")) {
                TestDatabase.effect(connection, "seen " + rows.next());
              }
            }));

    assertThat(database.effects()).contains("seen true");
  }

  @Test
  void should_dead_letter_the_records_whose_transaction_a_ddl_statement_has_committed()
      throws Exception {
    createTopics();
    send("a1", "b1");

    try (AutoCloseable consumer =
        start(
            consumer()
                .transactionPer(TransactionPer.BATCH)
                .handler((connection, message) -> {
                  TestDatabase.run(connection, "CREATE TABLE IF NOT EXISTS scratch (n INT)");
                  TestDatabase.effect(connection, message.key());
                }))) {
      awaitSettled(1, 2);
    }

    assertThat(DeadLetters.redrive(consumer()).applied()).isEqualTo(2);
  }

  @Test
  void should_check_the_table_in_ansi_mode_and_keep_that_mode() throws Exception {
    try (Connection connection = database.begin("");
        Statement statement = connection.createStatement()) {
      statement.execute("SET sql_mode = 'ANSI'");
      writer.append(connection, event("a", "1"));
      try (ResultSet mode = statement.executeQuery("SELECT @@sql_mode")) {
        assertThat(mode.next() ? mode.getString(1) : "").contains("ANSI");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void should_not_commit_a_jta_transaction_after_a_caught_failed_append(boolean isXa)
      throws Exception {
    OutboxEvent stored = event("a", "1");
    database.write(stored);

    try (JtaDatabase jta = new JtaDatabase(database.url(), isXa)) {
      assertThatThrownBy(() ->
              jta.run(connection -> {
                TestDatabase.effect(connection, "changed");
                assertThatThrownBy(() -> writer.append(connection, stored))
                    .isInstanceOf(DuplicateEventException.class)
                    .hasMessageContaining("the transaction cannot commit");
                return true;
              }))
          .isInstanceOf(Exception.class);
      jta.run(connection -> connection.isValid(5));
    }

    assertThat(database.effects()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void should_apply_and_dead_letter_in_jta_transactions(boolean isXa) throws Exception {
    createTopics();
    poison.add("a1");
    send("a1", "b1");

    try (JtaDatabase jta = new JtaDatabase(database.url(), isXa);
        AutoCloseable consumer = start(consumer().transactions(jta))) {
      awaitSettled(1, 1);
    }

    assertThat(database.texts("SELECT error FROM inbox_parked"))
        .containsExactly(IllegalStateException.class.getName());
  }

  @Test
  void should_store_exact_bytes_without_strict_mode_and_through_a_latin1_connection()
      throws Exception {
    String payload = "\"\\\\" + "é😀".repeat(100_000) + '"';
    boolean isMySql = database.server.product() == SqlProduct.MYSQL;
    try (Connection connection = database.begin(isMySql ? "?characterEncoding=ISO-8859-1" : "")) {
      TestDatabase.run(connection, "SET sql_mode = ''");
      writer.append(connection, event("😀", payload));
      connection.commit();
    }
    assertThat(database.texts("SELECT CONCAT(aggregate_id, payload) FROM outbox"))
        .containsExactly("😀" + payload);
  }

  @Test
  void should_fail_without_quoting_the_payload_when_it_exceeds_the_packet_size() throws Exception {
    try (AutoCloseable small = global("max_allowed_packet", "65536");
        Connection connection = database.begin("")) {
      TestDatabase.effect(connection, "changed");
      Throwable failure =
          catchThrowable(
              () -> writer.append(connection, event("a", '"' + "secret".repeat(20_000) + '"')));
      assertThat(failure)
          .isInstanceOf(SQLException.class)
          .hasMessageNotContaining("secret")
          .hasNoCause();
      var _ = catchThrowable(connection::commit); // the server may have closed the connection
    }
    assertThat(database.effects()).isEmpty();
  }

  @Test
  void should_not_make_a_writer_wait_for_a_relay_that_waits_for_a_lock() throws Exception {
    database.write(event("a", "1"), event("b", "2"));
    try (Connection blocker = database.begin("");
        Connection connection = database.begin("")) {
      TestDatabase.run(blocker, "SELECT * FROM outbox WHERE position = 2 FOR UPDATE");
      TestDatabase.run(connection, "SET innodb_lock_wait_timeout = 1");
      assertThat(connection.getTransactionIsolation())
          .isEqualTo(Connection.TRANSACTION_REPEATABLE_READ);
      try (OutboxRelay relay = database.relay().start()) {
        awaitBlocked(1); // in the middle of marking, with all the locks that it takes
        writer.append(connection, event("a", "3"));
        blocker.rollback();
        Wait.require(
            "the marks beside the open writer",
            TestDatabase.PATIENCE,
            () -> database.admin.outbox("outbox").status().waiting() == 0);
      }
    }
  }

  @Test
  void should_not_make_other_messages_wait_for_an_open_inbox_transaction() throws Exception {
    Inbox inbox = Inbox.forConsumer("c");
    UUID duplicate = new UUID(-1, -1);
    Inbox.forConsumer("c").apply(database.pool, duplicate, (connection, id) -> {});
    try (Connection slow = database.begin("");
        Connection other = database.begin("")) {
      inbox.recordAll(slow, List.of(new UUID(0, 1), duplicate));
      TestDatabase.run(other, "SET innodb_lock_wait_timeout = 1");
      assertThat(inbox.record(other, new UUID(0, 2))).isEqualTo(InboxOutcome.FIRST_TIME);
      assertThat(Inbox.forConsumer("z").record(other, duplicate))
          .isEqualTo(InboxOutcome.FIRST_TIME);
      other.commit();
      slow.commit();
    }
    assertThat(database.texts("SELECT consumer FROM inbox ORDER BY 1"))
        .containsExactly("c", "c", "c", "z");
  }

  @Test
  void should_relay_two_databases_of_one_server_at_once() throws Exception {
    try (TestDatabase other = new TestDatabase(database.server).installed();
        OutboxRelay first = database.relay().start();
        OutboxRelay second = other.relay().start()) {
      Wait.require(
          "each to own all its buckets",
          TestDatabase.PATIENCE,
          () -> first.health().buckets() == 64 && second.health().buckets() == 64);
    }
  }

  @Test
  void should_refuse_an_outbox_without_transactions_and_report_other_such_tables()
      throws Exception {
    database.removeLanes(); // MyISAM cannot index a computed column
    database.run("ALTER TABLE outbox ENGINE=MyISAM", "ALTER TABLE effect ENGINE=MyISAM");
    assertThatThrownBy(() -> database.write(event("a", "1")))
        .isInstanceOf(OutboxException.class)
        .hasMessageContaining("ENGINE=InnoDB");
    assertThat(database.texts("SELECT id FROM outbox")).isEmpty();
    assertThatThrownBy(() -> database.relay().start()).hasMessageContaining("MyISAM");
    assertThat(database.admin.check())
        .extracting(finding -> finding.subject() + " " + finding.isError())
        .containsExactly("outbox true", "effect false");
  }

  @Test
  void should_report_commits_that_are_not_flushed() throws Exception {
    try (AutoCloseable unflushed = global("innodb_flush_log_at_trx_commit", "2")) {
      assertThat(database.admin.check())
          .extracting(Finding::subject)
          .containsExactly("innodb_flush_log_at_trx_commit");
    }
  }

  @Test
  void should_refuse_writes_on_a_replica_and_relay_only_after_its_promotion() throws Exception {
    database.write(event("a", "1"));
    try (AutoCloseable replica = global("read_only", "1");
        OutboxRelay relay = database.relay().start();
        TopicReader reader = reader()) {
      assertThatThrownBy(() -> database.write(event("a", "2")))
          .isInstanceOf(UnusableConnectionException.class);
      assertThat(relay.health().problem()).contains("read-only");
      replica.close();
      assertThat(reader.await(1)).hasSize(1);
    }
  }

  @Test
  void should_report_the_same_age_whatever_the_time_zone_of_a_session() throws Exception {
    for (String zone : List.of("-11:00", "+13:00")) {
      try (Connection connection = database.begin("")) {
        TestDatabase.run(connection, "SET time_zone = '%s'".formatted(zone));
        writer.append(connection, event("a", "1"));
        connection.commit();
      }
    }
    assertThat(database.texts("SELECT created_at FROM outbox"))
        .hasSize(2)
        .allSatisfy(micros ->
            assertThat(Duration.between(Sql.instant(Long.parseLong(micros)), Instant.now()).abs())
                .isLessThan(Duration.ofMinutes(3)));
    assertThat(database.admin.outbox("outbox").status().maxEventAge())
        .isPositive()
        .isLessThan(Duration.ofMinutes(3));
  }

  @Test
  void should_work_with_the_documented_privileges() throws Exception {
    String user = database.name;
    database.run(
        "CREATE USER %s IDENTIFIED BY 'x'".formatted(user), "GRANT INSERT ON outbox TO " + user);
    try (Connection connection = DriverManager.getConnection(database.url(), user, "x")) {
      connection.setAutoCommit(false);
      writer.append(connection, event("a", "1"));
      connection.commit();
    }
    OutboxRelay.Builder builder = database.relay().url(database.url(), user, "x");
    assertThatThrownBy(builder::start).hasMessageContaining("grant the privileges");
    database.run("GRANT SELECT, UPDATE ON outbox TO " + user);
    Stream.of("parked", "relay", "bucket", "state")
        .forEach(table ->
            database.run(
                "GRANT SELECT, INSERT, UPDATE, DELETE ON outbox_%s TO %s".formatted(table, user)));
    try (OutboxRelay relay = builder.start()) {
      Wait.require(
          "the mark",
          TestDatabase.PATIENCE,
          () -> database.admin.outbox("outbox").status().waiting() == 0);
    }
  }
}
