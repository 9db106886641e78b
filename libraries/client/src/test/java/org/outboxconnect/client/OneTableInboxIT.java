package org.outboxconnect.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.client.InboxOutcome.DUPLICATE;
import static org.outboxconnect.client.InboxOutcome.FIRST_TIME;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** {@link Inbox} on the single table of docs/guides/one-table.md. */
@Tag("ci")
class OneTableInboxIT {

  @RegisterExtension static final OneTableDatabase database = new OneTableDatabase("one_inbox");

  private final Inbox inbox = Inbox.forConsumer("shipping");
  private final UUID message = UUID.randomUUID();

  @BeforeEach
  void createTables() throws SQLException {
    database.execute(
        """
        CREATE TABLE inbox (consumer text, message_id uuid, received_at timestamptz DEFAULT now(),
          PRIMARY KEY (consumer, message_id));
        GRANT INSERT, SELECT ON inbox TO %1$s;
        CREATE TABLE effects (id uuid); GRANT INSERT ON effects TO %1$s\
        """
            .formatted(database.service()));
  }

  @Test
  void should_report_a_duplicate_only_after_a_commit() throws SQLException {
    try (Connection connection = database.begin()) {
      assertThat(inbox.record(connection, message)).isEqualTo(FIRST_TIME);
      connection.rollback();
      assertThat(inbox.record(connection, message)).isEqualTo(FIRST_TIME);
      connection.commit();
      assertThat(inbox.record(connection, message)).isEqualTo(DUPLICATE);
      assertThat(Inbox.forConsumer("billing").record(connection, message)).isEqualTo(FIRST_TIME);
    }
  }

  @Test
  void should_apply_a_message_once_also_after_its_handler_has_failed() throws SQLException {
    InboxHandler<SQLException> handler =
        (connection, id) ->
            TestDatabase.execute(connection, "INSERT INTO effects VALUES ('%s')".formatted(id));
    InboxHandler<SQLException> failing =
        (connection, id) -> {
          handler.handle(connection, id);
          throw new IllegalStateException("the handler fails");
        };

    assertThatThrownBy(() -> inbox.apply(database.dataSource(), message, failing))
        .hasMessage("the handler fails");
    assertThat(inbox.apply(database.dataSource(), message, handler)).isEqualTo(FIRST_TIME);
    assertThat(inbox.apply(database.dataSource(), message, handler)).isEqualTo(DUPLICATE);

    assertThat(database.query("SELECT id FROM effects")).containsExactly(message.toString());
  }

  @Test
  void should_name_both_remedies_when_a_batch_method_needs_the_full_inbox() throws SQLException {
    try (Connection connection = database.begin()) {
      assertThatThrownBy(() -> inbox.recordAll(connection, List.of(message, UUID.randomUUID())))
          .isInstanceOf(MissingSchemaException.class)
          .hasMessageContainingAll("schema/migrations/inbox", "call record or apply");
    }
  }
}
