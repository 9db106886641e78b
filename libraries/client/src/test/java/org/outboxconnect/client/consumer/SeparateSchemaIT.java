package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.internal.Backend;
import org.outboxconnect.client.internal.InboxSchema;
import org.outboxconnect.schema.SchemaScripts;
import org.postgresql.ds.PGSimpleDataSource;

/** An application that has its own table named inbox, and numeric event IDs. */
@Tag("ci")
class SeparateSchemaIT {

  private static final String SCHEMA = "Outbox-Connect";

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();

  @AutoClose private final Scene scene = new Scene(stack, 1);

  @Test
  void should_use_the_named_schema_and_leave_the_search_path_to_the_handler() throws Exception {
    stack.execute(
        """
        CREATE SCHEMA app; CREATE SCHEMA "Outbox-Connect"; CREATE TABLE app.inbox (subject text PRIMARY KEY)\
        """);
    try (Connection connection = dataSource('"' + SCHEMA + '"').getConnection()) {
      SchemaScripts.INBOX.apply(connection);
    }
    PGSimpleDataSource application = dataSource("app");
    assertThatThrownBy(() ->
            Inbox.forConsumer("c").apply(application, UUID.randomUUID(), (connection, id) -> {}))
        .hasMessageContainingAll("not the one that the migrations create", "inSchema");

    InboxConsumer.Builder consumer =
        scene
            .builder()
            .dataSource(application)
            .schema(SCHEMA)
            .idSource(scene.topic(), "orders")
            .attempts(2);
    for (String id : new String[] {"1", "1", "2", "3"}) {
      scene.send(0, "key", id, Map.of("id", id));
    }
    scene.flush();
    scene.start(
        consumer.handler((connection, message) ->
            insert(connection, "1 / (%s - 2)".formatted(message.value()))));
    scene.awaitCommitted(4);
    RedriveResult redriven =
        DeadLetters.redrive(
            consumer.handler((connection, message) -> insert(connection, message.value())));

    assertThat(redriven).isEqualTo(new RedriveResult(2, 0, 0, 0));
    assertThat(stack.query("SELECT subject FROM app.inbox")).containsExactly("-1", "2", "3");
    InboxSchema schema = InboxSchema.named(SCHEMA);
    List<String> consumers =
        Backend.inAutoCommit(application, backend -> backend.consumers(schema));
    assertThat(consumers).containsExactly(scene.name());
    assertThat(
            Backend.inAutoCommit(
                    application,
                    backend ->
                        backend.prune(
                            schema, backend.ago(schema, Duration.ZERO), OffsetDateTime.MIN, 10))
                .deleted())
        .isEqualTo(3);
  }

  private static PGSimpleDataSource dataSource(String searchPath) {
    PGSimpleDataSource source = stack.dataSource();
    source.setCurrentSchema(searchPath);
    return source;
  }

  private static void insert(Connection connection, String expression) throws Exception {
    try (Statement statement = connection.createStatement()) {
      statement.execute("INSERT INTO inbox VALUES (%s)".formatted(expression));
    }
  }
}
