package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.schema.Event.anEvent;

import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One parked event on the versions between the oldest and the newest. */
@Tag("extended")
class PollingOtherVersionsIT {

  @ParameterizedTest(name = "PostgreSQL {0}")
  @ValueSource(ints = {15, 16, 17, 18})
  void should_release_and_discard_an_event(int major) throws SQLException {
    try (TestDatabase database = TestDatabase.withOutbox(major)) {
      database.run("SELECT outbox_notify(true)");
      Event.call(database.admin(), "outbox_append", anEvent());
      database.run(
          "SELECT outbox_notify(false)",
          "INSERT INTO outbox_parked SELECT id, 'Order', '42', 'x', 1, now(), now(), 'parked'"
              + " FROM outbox");

      assertThat(database.texts("SELECT outbox_release()")).containsExactly("1");
      database.run("UPDATE outbox_parked SET state = 'parked'");
      assertThat(database.texts("SELECT outbox_discard(ARRAY(SELECT id FROM outbox))"))
          .containsExactly("1");
      assertThat(database.texts("SELECT published_at > created_at FROM outbox"))
          .containsExactly("t");
    }
  }
}
