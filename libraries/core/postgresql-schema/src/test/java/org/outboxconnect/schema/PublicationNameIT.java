package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.schema.Event.anEvent;

import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Names that pgoutput changes when Debezium sends them unquoted. */
@Tag("ci")
class PublicationNameIT {

  private TestDatabase database;

  @BeforeEach
  void create() throws SQLException {
    database = TestDatabase.withOutbox(19);
  }

  @AfterEach
  void drop() throws SQLException {
    database.close();
  }

  @Test
  void should_refuse_to_register_or_create_such_a_publication() throws SQLException {
    for (String name : List.of("OrderEvents", "a,b", "a b", "it's", "\"a\"", "a".repeat(64))) {
      assertThatThrownBy(() ->
              Sql.texts(
                  database.admin(),
                  "SELECT outbox_create('public', 'outbox', publication_name => ?)",
                  name))
          .hasMessageContaining("Publication");
      Sql.texts(database.admin(), "SELECT set_config('outbox.publication_name', ?, false)", name);
      assertThatThrownBy(() -> SchemaScripts.ADMIN.apply(database.admin()))
          .hasMessageContaining("without capitals");
    }
    assertThat(database.texts("SELECT pubname FROM pg_publication")).isEmpty();
  }

  @Test
  void should_keep_the_events_of_an_outbox_that_an_earlier_version_registered_with_one()
      throws SQLException {
    database.run(
        "UPDATE outbox_registry SET publication_name = 'OrderEvents'",
        "SELECT outbox_set_relay('cdc')",
        "CREATE PUBLICATION \"OrderEvents\" FOR TABLE outbox, outbox_heartbeat",
        "SELECT pg_create_logical_replication_slot('outbox', 'pgoutput')");

    Event.write(database.admin(), anEvent());
    Event.call(database.admin(), "outbox_write", anEvent());

    assertThat(database.texts("SELECT problem_code, pending_rows FROM outbox_status"))
        .containsExactly("publication_name|2");
  }
}
