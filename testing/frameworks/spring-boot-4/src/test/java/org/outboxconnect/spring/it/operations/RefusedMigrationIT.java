package org.outboxconnect.spring.it.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.spring.it.Servers;
import org.springframework.jdbc.core.JdbcTemplate;

/** A service does not start if a migration that it needs must wait for an administrator. */
@Tag("extended")
class RefusedMigrationIT {

  private final Servers.Database database = Servers.newDatabase();
  private final JdbcTemplate jdbc = new JdbcTemplate(database.dataSource());

  static class App {}

  @Test
  void should_name_the_command_when_a_slot_must_be_converted() throws Exception {
    migrateTo(36);
    jdbc.execute("SELECT outbox_create('public', 'outbox', 'refused', 'refused')");
    jdbc.execute(
        "CREATE PUBLICATION refused FOR TABLE outbox, outbox_heartbeat WITH (publish = 'insert')");
    jdbc.execute("SELECT pg_create_logical_replication_slot('refused', 'pgoutput')");
    Map<String, Object> properties = database.properties();
    properties.put("spring.data.jpa.repositories.enabled", false);
    try {
      assertThatThrownBy(() -> Servers.start(App.class, properties).close())
          .hasStackTraceContaining("Cannot migrate the outbox")
          .hasStackTraceContaining("outboxctl install");

      assertThat(jdbc.queryForObject("SELECT outbox_installed_version()", Long.class))
          .isEqualTo(36);
    } finally {
      jdbc.execute("SELECT pg_drop_replication_slot('refused')");
    }
  }

  private void migrateTo(int version) throws SQLException {
    try (Connection connection = database.dataSource().getConnection();
        Statement statement = connection.createStatement()) {
      statement.setEscapeProcessing(false);
      for (SchemaScripts.Script migration : SchemaScripts.OUTBOX.scripts().subList(0, version)) {
        statement.execute(migration.text());
      }
    }
  }
}
