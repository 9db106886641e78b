package org.outboxconnect.spring.it.phases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.fail;
import static org.awaitility.Awaitility.await;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.assertj.core.api.SoftAssertions;
import org.hibernate.Session;
import org.hibernate.jdbc.Work;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.spring.Outbox;
import org.outboxconnect.spring.it.Servers;
import org.outboxconnect.testing.RequiredTool;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Outside PostgreSQL, a transaction inserts notes and sends a record for each. Whatever it does on
 * its connection meanwhile, Kafka must get the records of exactly those notes that have committed.
 */
@Tag("extended")
class WaitingEventsIT {
  @AutoClose private Sender app;
  private final SoftAssertions softly = new SoftAssertions();

  @Test
  void should_send_what_commits_on_h2() {
    app = new Sender(Map.of("spring.datasource.url", "jdbc:h2:mem:" + UUID.randomUUID()), true);
    compareAll();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @RequiredTool("mysqld")
  void should_send_what_commits_on_mysql(boolean hibernateConnectsLate) throws Exception {
    Map<String, Object> properties = Servers.newMySqlDatabase();
    properties.put("spring.datasource.hikari.auto-commit", !hibernateConnectsLate);
    properties.put(
        "spring.jpa.properties.hibernate.connection.provider_disables_autocommit",
        hibernateConnectsLate);
    app = new Sender(properties, true);
    compareAll();
  }

  private void compareAll() {
    app.jdbc.execute("CREATE TABLE scratch (n INT)");
    for (String access : List.of("jdbc", "jpa", "doWork")) {
      commits(access, "commit", Connection::commit);
      commits(access, "setAutoCommit", WaitingEventsIT::toggleAutoCommit);
      commits(access, "unwrap", connection -> connection.unwrap(Connection.class).commit());
      commits(access, "SQL", connection -> execute(connection, "/* SELECT */ COMMIT"));
      commits(access, "DDL", connection -> execute(connection, "TRUNCATE TABLE scratch"));
      commits(
          access,
          "batch",
          connection -> {
            try (Statement statement = connection.createStatement()) {
              statement.addBatch("TRUNCATE TABLE scratch");
              statement.addBatch("DELETE FROM scratch");
              statement.executeBatch();
            }
          });
      commits(
          access,
          "statement's connection",
          connection -> {
            try (Statement statement = connection.prepareStatement("SELECT 1")) {
              statement.getConnection().commit();
            }
          });
      compare(
          access,
          "prepared before the send",
          connection -> {
            try (PreparedStatement ddl = connection.prepareStatement("TRUNCATE TABLE scratch")) {
              note("kept");
              ddl.execute();
            }
            throw new IllegalStateException();
          });
      compare(
          access,
          "unwrapped before the send",
          connection -> {
            Connection driver = connection.unwrap(Connection.class);
            note("kept");
            driver.commit();
            throw new IllegalStateException();
          });
      compare(
          access,
          "savepoint",
          connection -> {
            note("kept");
            Savepoint savepoint = connection.setSavepoint();
            note("undone");
            connection.rollback(savepoint);
          });
      compare(
          access,
          "savepoint in SQL",
          connection -> {
            note("kept");
            execute(connection, "SAVEPOINT item");
            note("undone");
            execute(connection, "ROLLBACK TO SAVEPOINT item");
          });
      compare(
          access,
          "rollback",
          connection -> {
            note("undone");
            connection.rollback();
            note("kept");
            connection.commit();
          });
    }
    commits(
        "jpa",
        "native query",
        _ -> app.entities.createNativeQuery("TRUNCATE TABLE scratch").executeUpdate());
    softly.assertAll();
    assertRecordWaitsDuringQueries();
  }

  private void assertRecordWaitsDuringQueries() {
    String count = "/* rows */ (SELECT COUNT(*) FROM outbox WHERE published_at IS NULL);";
    await().until(() -> app.jdbc.queryForObject(count, Integer.class) == 0);
    app.transactions("jpa")
        .executeWithoutResult(_ -> {
          app.entities.find(Note.class, "first statement");
          note("waits");
          assertThat(app.jdbc.queryForObject(count, Integer.class)).isZero();
        });
    assertThat(app.arrived()).containsExactly("waits");
  }

  /** Runs work that commits the first note, in a transaction that then fails. */
  private void commits(String access, String name, Work work) {
    compare(
        access,
        name,
        connection -> {
          note("kept");
          work.execute(connection);
          note("undone");
          throw new IllegalStateException();
        });
  }

  private void compare(String access, String name, Work work) {
    Runnable body =
        access.equals("doWork")
            ? () -> app.entities.unwrap(Session.class).doWork(work)
            : () -> app.jdbc.execute(callback(work));
    Throwable ending =
        catchThrowable(() ->
            app.transactions(access.equals("jdbc") ? "jdbc" : "jpa")
                .executeWithoutResult(_ -> body.run()));

    String what = "%s, %s, ending with %s".formatted(access, name, ending);
    softly.assertThat(notes()).as("notes of " + what).containsExactly("kept");
    softly.assertThat(app.arrived()).as("records of " + what).containsExactly("kept");
    app.transactions("jdbc").executeWithoutResult(_ -> app.jdbc.update("DELETE FROM note"));
  }

  /** Spring skips the rollback after such an exception, and its cleanup commits. */
  @Test
  void should_not_commit_without_the_records_when_a_listener_throws_a_transaction_exception() {
    app = new Sender(Map.of("spring.datasource.url", "jdbc:h2:mem:" + UUID.randomUUID()), true);
    Runnable listener =
        () -> {
          throw new IllegalTransactionStateException("failed");
        };

    assertThatThrownBy(() ->
            app.transactions("jdbc")
                .executeWithoutResult(_ -> {
                  note("either");
                  app.context.publishEvent(new Sender.BeforeCommit(listener));
                }))
        .hasMessage("failed");

    assertThat(app.arrived()).isEqualTo(notes());
  }

  /** H2 reports a concurrent update as a deadlock, and cannot show at the commit that it has. */
  @Test
  void should_not_send_the_records_that_a_caught_deadlock_has_undone() {
    app = new Sender(Map.of("spring.datasource.url", "jdbc:h2:mem:" + UUID.randomUUID()), true);
    app.jdbc.execute("CREATE TABLE scratch (n INT) AS VALUES 0");
    Runnable update = () -> app.jdbc.update("UPDATE scratch SET n = n + 1");
    TransactionTemplate snapshot = app.transactions("jpa");
    snapshot.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);

    Throwable ending =
        catchThrowable(() ->
            snapshot.executeWithoutResult(_ -> {
              note("undone");
              app.jdbc.queryForList("SELECT n FROM scratch");
              CompletableFuture.runAsync(update).join();
              assertThatThrownBy(update::run).hasMessageContaining("Deadlock");
            }));

    assertThat(notes()).isEmpty();
    assertThat(app.arrived()).isEmpty();
    assertThat(ending).isInstanceOf(UnexpectedRollbackException.class);
  }

  @ParameterizedTest
  @CsvSource({"jdbc, false", "jpa, false", "jpa, true"})
  void should_fail_the_commit_when_a_late_listener_catches_the_failure_of_a_participant(
      String manager, boolean isRaisedInFlush) {
    app = new Sender(Map.of("spring.datasource.url", "jdbc:h2:mem:" + UUID.randomUUID()), true);
    TransactionTemplate transactions = app.transactions(manager);
    Runnable catching =
        () ->
            assertThatThrownBy(() -> transactions.executeWithoutResult(_ -> fail("participant")))
                .hasMessage("participant");
    Runnable raise = () -> app.context.publishEvent(new Sender.BeforeCommit(catching));

    assertThatThrownBy(() ->
            transactions.executeWithoutResult(_ -> {
              note("undone");
              if (isRaisedInFlush) {
                app.entities.persist(new Note("entity", raise));
              } else {
                app.context.publishEvent(new Sender.BeforeCommit(raise));
              }
            }))
        .isInstanceOf(UnexpectedRollbackException.class);

    assertThat(notes()).isEmpty();
    assertThat(app.arrived()).isEmpty();
  }

  /** Spring does not translate this exception, and reports that the outcome is unknown. */
  @Test
  void should_discard_the_event_of_an_async_method_when_the_flush_fails() {
    app = new Sender(Map.of("spring.datasource.url", "jdbc:h2:mem:" + UUID.randomUUID()), true);
    OutboxEvent event = OutboxEvent.of("note", "undone", "Noted", "{}");
    Runnable publish = () -> app.context.getBean(Outbox.class).publish(event);
    Runnable invalid =
        () -> {
          throw new ArithmeticException("invalid");
        };

    assertThatThrownBy(() ->
            app.transactions("jpa")
                .executeWithoutResult(_ -> {
                  app.entities.persist(new Note("undone", invalid));
                  app.context.getBean(Sender.OtherThread.class).run(publish).join();
                }))
        .hasRootCauseMessage("invalid");

    assertThat(notes()).isEmpty();
    assertThat(app.jdbc.queryForList("SELECT aggregate_id FROM outbox")).isEmpty();
  }

  @Test
  @RequiredTool("mysqld")
  void should_keep_the_last_insert_id_of_the_application() throws Exception {
    app = new Sender(Servers.newMySqlDatabase(), true);
    app.jdbc.execute("CREATE TABLE item (id SERIAL) AUTO_INCREMENT = 500");
    Map<String, Work> steps =
        Map.of(
            "SET", connection -> execute(connection, "SET @item = LAST_INSERT_ID()"),
            "savepoint", Connection::setSavepoint,
            "unwrap", connection -> connection.unwrap(Connection.class),
            "direct write",
                connection -> {
                  connection.unwrap(Connection.class);
                  app.send("direct");
                });

    steps.forEach((name, step) ->
        app.transactions("jdbc")
            .executeWithoutResult(_ -> {
              app.send(name);
              app.jdbc.update("INSERT INTO item VALUES ()");
              app.jdbc.execute(callback(step));
              softly
                  .assertThat(app.jdbc.queryForObject("SELECT LAST_INSERT_ID()", Long.class))
                  .as(name)
                  .isEqualTo(app.jdbc.queryForObject("SELECT MAX(id) FROM item", Long.class));
            }));

    softly.assertAll();
    assertThat(app.arrived()).hasSize(5);
  }

  private void note(String name) {
    app.jdbc.update("INSERT INTO note VALUES (?)", name);
    app.send(name);
  }

  private List<String> notes() {
    return app.jdbc.queryForList("SELECT name FROM note", String.class);
  }

  private static ConnectionCallback<Void> callback(Work work) {
    return connection -> {
      work.execute(connection);
      return null;
    };
  }

  private static void toggleAutoCommit(Connection connection) throws SQLException {
    connection.setAutoCommit(true);
    connection.setAutoCommit(false);
  }

  private static void execute(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }
}
