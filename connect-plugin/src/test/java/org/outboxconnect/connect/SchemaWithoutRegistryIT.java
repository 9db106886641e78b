package org.outboxconnect.connect;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.schema.SchemaScripts;

/** The plugin may be upgraded before the migrations that add the registry have run. */
@Tag("ci")
class SchemaWithoutRegistryIT {

  @Test
  void should_poll_with_the_privileges_of_schema_v4() throws Exception {
    try (PollingDatabase database = new PollingDatabase()) {
      database.run("DROP SCHEMA public CASCADE", "CREATE SCHEMA public");
      for (SchemaScripts.Script migration : SchemaScripts.OUTBOX.scripts().subList(0, 4)) {
        database.run(migration.text());
      }
      database.run(
          SchemaScripts.ROLES.scripts().get(0).text(),
          "CREATE ROLE v4_poller LOGIN PASSWORD 'secret' IN ROLE outbox_poller");
      assertThat(database.texts("SELECT to_regclass('outbox_registry') IS NULL"))
          .containsExactly("t");
      database.write("a", "1");
      Map<String, String> settings = database.settings();
      settings.putAll(Map.of("database.user", "v4_poller", "database.password", "secret"));

      assertThat(new PollingOutboxSource().validate(settings).configValues())
          .allSatisfy(value -> assertThat(value.errorMessages()).isEmpty());
      try (DrivenTask task = new DrivenTask(settings)) {
        List<SourceRecord> records = task.await(1);
        task.acknowledge(records);

        assertThat(DrivenTask.payloads(records)).containsExactly("1");
      }
      assertThat(database.unpublished()).isEmpty();
    }
  }
}
