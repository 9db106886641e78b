package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.testing.SuspendedWalWriter;
import org.postgresql.ds.PGSimpleDataSource;

/** PostgreSQL runs with {@code synchronous_commit=off} and is killed after an acknowledgement. */
@Tag("extended")
class DurabilityIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();

  private static final String EFFECT = "INSERT INTO effect (scene, value) VALUES ('%s', '1')";

  @AutoClose private final Scene scene = new Scene(stack, 1);
  private final PGSimpleDataSource source = stack.dataSource();
  private final Inbox inbox = Inbox.forConsumer(scene.name());
  private final UUID id = UUID.randomUUID();

  /** The last transaction before the crash; any later flush would hide its loss. */
  enum Last {
    CONSUMER_APPLIES,
    CONSUMER_FINDS_DUPLICATE,
    CONSUMER_DEAD_LETTERS,
    REDRIVE,
    LISTENER_APPLIES,
    LISTENER_FINDS_DUPLICATE,
    LISTENER_FINDS_DUPLICATE_IN_LIST
  }

  @ParameterizedTest
  @EnumSource(Last.class)
  void should_keep_what_was_acknowledged(Last last) throws Exception {
    source.setOptions("-c synchronous_commit=off");
    try (Connection connection = source.getConnection()) {
      SuspendedWalWriter.of(connection); // until the kill
    }
    try {
      run(last);
      commitAsynchronously("INSERT INTO effect (scene, value) VALUES ('%s', 'must be lost')");
    } finally {
      stack.postgres().kill();
      stack.postgres().start();
    }

    boolean deadLettered = last == Last.CONSUMER_DEAD_LETTERS;
    assertThat(scene.effects()).isEqualTo(deadLettered ? List.of() : List.of("1"));
    assertThat(scene.parked()).hasSize(deadLettered ? 1 : 0);
  }

  private void run(Last last) throws SQLException {
    if (last.name().contains("DUPLICATE")) {
      commitAsynchronously("INSERT INTO inbox VALUES ('%s', '" + id + "'); " + EFFECT);
    }
    InboxConsumer.Builder applying = scene.builder().dataSource(source);
    InboxConsumer.Builder failing =
        scene
            .builder()
            .dataSource(source)
            .attempts(1)
            .handler((connection, message) -> {
              throw new IllegalStateException();
            });
    switch (last) {
      case CONSUMER_APPLIES -> consume(applying);
      case CONSUMER_FINDS_DUPLICATE -> consume(applying.transactions(new FrameworkRunner(source)));
      case CONSUMER_DEAD_LETTERS -> consume(failing);
      case REDRIVE -> {
        consume(failing);
        assertThat(
                DeadLetters.redrive(applying.transactions(new FrameworkRunner(source))).applied())
            .isOne();
      }
      case LISTENER_APPLIES, LISTENER_FINDS_DUPLICATE, LISTENER_FINDS_DUPLICATE_IN_LIST -> {
        try (Connection connection = source.getConnection()) {
          connection.setAutoCommit(false);
          if (last == Last.LISTENER_FINDS_DUPLICATE_IN_LIST) {
            inbox.applyAll(connection, List.of(id), (same, ids) -> execute(same, EFFECT));
          } else {
            inbox.apply(connection, id, (same, message) -> execute(same, EFFECT));
          }
          connection.commit();
        }
      }
    }
  }

  private void consume(InboxConsumer.Builder builder) {
    scene.send(id, "a", "1");
    scene.flush();
    RunningConsumer running = scene.start(builder);
    scene.awaitCommitted(1);
    running.close();
  }

  private void commitAsynchronously(String sql) throws SQLException {
    try (Connection connection = source.getConnection()) {
      execute(connection, sql);
    }
  }

  private void execute(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql.replace("%s", scene.name()));
    }
  }
}
