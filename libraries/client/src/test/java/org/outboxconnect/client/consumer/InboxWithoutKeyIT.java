package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.internal.InboxDefect;
import org.postgresql.ds.PGSimpleDataSource;

/** A consumer whose inbox table has lost its primary key. */
@Tag("ci")
class InboxWithoutKeyIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();

  private static final String DROP_KEY = "ALTER TABLE keyless.inbox DROP CONSTRAINT inbox_pkey";

  @AutoClose private final Scene scene = new Scene(stack, 1);
  private final PGSimpleDataSource source = stack.dataSource();

  @BeforeEach
  void createAnInboxToAlter() throws SQLException {
    stack.execute(
        "DROP SCHEMA IF EXISTS keyless CASCADE; CREATE SCHEMA keyless;"
            + " CREATE TABLE keyless.inbox (LIKE inbox INCLUDING ALL)");
    source.setCurrentSchema("keyless,public");
  }

  @Test
  void should_stop_before_it_dead_letters_or_commits_anything() throws SQLException {
    stack.execute(DROP_KEY);
    scene.send(0, "a", "no id", Map.of());
    scene.send("b", "1");
    scene.flush();

    assertRefused(scene.start(scene.builder().dataSource(source).attempts(1)));
    assertThat(scene.attempts()).isEmpty();
  }

  @Test
  void should_count_no_attempt_when_the_key_is_dropped_between_two_attempts() {
    scene.send("a", "1");
    scene.flush();
    InboxListener dropsKey =
        new InboxListener() {
          @Override
          public void attemptFailed(RecordPosition position, int attempt, Throwable failure) {
            try {
              stack.execute(DROP_KEY);
            } catch (SQLException e) {
              throw new AssertionError(e);
            }
          }
        };
    MessageHandler fails =
        (connection, message) -> {
          throw new IllegalStateException();
        };

    assertRefused(
        scene.start(
            scene.builder().dataSource(source).attempts(2).listener(dropsKey).handler(fails)));
    assertThat(scene.attempts()).containsExactly("1 java.lang.IllegalStateException");
  }

  private void assertRefused(RunningConsumer running) {
    assertThat(running.failure())
        .isInstanceOf(InboxConsumerException.class)
        .hasMessageContaining(InboxDefect.NO_KEY.explanation());
    assertThat(scene.effects()).isEmpty();
    assertThat(scene.deadLetters()).isEmpty();
    assertThat(scene.committed().getOrDefault(0, 0L)).isZero();
  }
}
