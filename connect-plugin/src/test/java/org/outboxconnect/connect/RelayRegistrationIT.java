package org.outboxconnect.connect;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.schema.SchemaScripts;

@Tag("ci")
class RelayRegistrationIT {

  @Test
  void should_get_the_events_of_every_write_mode_when_a_slot_is_left_over() throws Exception {
    try (PollingDatabase database = new PollingDatabase();
        Connection admin = database.connect()) {
      SchemaScripts.ADMIN.apply(admin);
      database.run("CREATE ROLE registering LOGIN PASSWORD 'secret' IN ROLE outbox_poller");
      Map<String, String> settings = database.settings();
      settings.put("database.user", "registering");
      settings.put("database.password", "secret");

      try (DrivenTask task = new DrivenTask(settings)) {
        database.run(
            "SELECT outbox_write('order', '1', 'Placed', to_jsonb(n)) FROM generate_series(1, 5) n",
            "SELECT outbox_write('order', '1', 'Placed', to_jsonb(n)) FROM generate_series(6, 10) n");

        assertThat(DrivenTask.payloads(task.await(10)))
            .containsExactly("1", "2", "3", "4", "5", "6", "7", "8", "9", "10");
        assertThat(database.texts("SELECT concat(relay, ': ', problem) FROM outbox_status"))
            .singleElement()
            .asString()
            .startsWith("polling: ")
            .contains("slot \"outbox\"");
      } finally {
        database.run("SELECT pg_drop_replication_slot('outbox')");
      }
    }
  }
}
