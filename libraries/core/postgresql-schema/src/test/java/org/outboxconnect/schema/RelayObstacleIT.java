package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.schema.Event.anEvent;

import java.sql.SQLException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Whether a slot can deliver an event is reported, and the row stays either way. */
@Tag("extended")
class RelayObstacleIT {

  private TestDatabase database;

  @BeforeEach
  void create() throws SQLException {
    database = TestDatabase.withOutboxAndSlot(19);
  }

  @AfterEach
  void drop() throws SQLException {
    database.close();
  }

  @ParameterizedTest(name = "{0}: {1}")
  @CsvSource(
      delimiter = '|',
      value = {
        "as the files make it               | true  | SELECT",
        "all tables                         | true  | DROP PUBLICATION outbox; CREATE PUBLICATION outbox FOR ALL TABLES",
        "no publication                     | false | DROP PUBLICATION outbox",
        "no inserts                         | false | ALTER PUBLICATION outbox SET (publish = 'update')",
        "no table                           | false | ALTER PUBLICATION outbox DROP TABLE outbox",
        "a row filter                       | false | ALTER PUBLICATION outbox SET TABLE outbox WHERE (event_type <> '')",
        "the schema of the table            | false | DROP PUBLICATION outbox; CREATE PUBLICATION outbox FOR TABLES IN SCHEMA public",
        "no event column                    | false | ALTER PUBLICATION outbox SET TABLE outbox (id, payload, position, transient)",
        "no position                        | false | ALTER PUBLICATION outbox SET TABLE outbox (id, aggregate_type, aggregate_id, event_type, payload, headers, transient)",
        "no column transient                | false | ALTER PUBLICATION outbox SET TABLE outbox (id, aggregate_type, aggregate_id, event_type, payload, headers, position)",
        "no slot                            | false | SELECT pg_drop_replication_slot('outbox')",
        "a temporary slot                   | false | SELECT pg_drop_replication_slot('outbox'); SELECT pg_create_logical_replication_slot('outbox', 'pgoutput', true)"
      })
  void should_keep_the_rows_and_report_the_obstacle(String state, boolean isRelayed, String change)
      throws SQLException {
    database.run(change);
    Event.write(database.admin(), anEvent());
    Event.call(database.admin(), "outbox_write", anEvent());

    assertThat(database.texts("SELECT 1 FROM outbox")).hasSize(2);
    assertThat(database.texts("SELECT outbox_relay_obstacle() IS NULL"))
        .containsExactly(isRelayed ? "t" : "f");
  }
}
