package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A record breaks the connection on which it is handled. OutageIT has the breaks of everybody's.
 */
@Tag("extended")
class BrokenConnectionIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();

  @AutoClose private final Scene scene = new Scene(stack, 1);

  @ParameterizedTest
  @CsvSource({"BATCH, TERMINATED", "RECORD, TERMINATED", "BATCH, IDLE"})
  void should_set_the_record_aside_when_it_breaks_its_connection_each_time(
      TransactionPer transactionPer, Break way) {
    scene.send("a", "1");
    scene.send("b", "poison");
    scene.send("c", "2");
    scene.flush();

    scene.start(
        scene
            .builder()
            .transactionPer(transactionPer)
            .attempts(2)
            .handler((connection, message) -> {
              scene.effect(connection, message);
              if ("poison".equals(message.value())) {
                way.happen(connection);
              }
            }));
    scene.awaitCommitted(3);

    assertThat(scene.effects()).containsExactly("1", "2");
    assertThat(scene.parked())
        .singleElement()
        .asString()
        .startsWith("b failed 2 org.postgresql.util.PSQLException (SQLSTATE ");
  }

  /** The control: to the consumer, two kills from outside look the same. */
  @Test
  void should_blame_nobody_when_the_connection_breaks_twice_and_then_holds() {
    AtomicInteger handled = new AtomicInteger();
    scene.send("a", "1");
    scene.flush();

    scene.start(
        scene
            .builder()
            .attempts(1)
            .handler((connection, message) -> {
              scene.effect(connection, message);
              if (handled.incrementAndGet() <= 2) {
                Break.TERMINATED.happen(connection);
              }
            }));
    scene.awaitCommitted(1);

    assertThat(handled).hasValue(3);
    assertThat(scene.effects()).containsExactly("1");
    assertThat(scene.parked()).isEmpty();
  }

  enum Break {
    /** The handler gets an error. */
    TERMINATED {
      @Override
      void happen(Connection connection) throws SQLException {
        execute(connection, "SELECT pg_terminate_backend(pg_backend_pid())");
      }
    },
    /** The handler is busy elsewhere, and returns without having noticed. */
    IDLE {
      @Override
      void happen(Connection connection) throws Exception {
        execute(connection, "SET idle_in_transaction_session_timeout = '20ms'");
        assertThat(new CountDownLatch(1).await(300, TimeUnit.MILLISECONDS)).isFalse();
      }
    };

    abstract void happen(Connection connection) throws Exception;

    private static void execute(Connection connection, String sql) throws SQLException {
      try (Statement statement = connection.createStatement()) {
        statement.execute(sql);
      }
    }
  }
}
