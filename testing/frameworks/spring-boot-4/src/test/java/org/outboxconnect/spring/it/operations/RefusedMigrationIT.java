package org.outboxconnect.spring.it.operations;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.spring.Outbox;
import org.outboxconnect.spring.it.Servers;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;

/** A service must start and write although a migration needs an administrator first. */
@Tag("extended")
@ExtendWith(OutputCaptureExtension.class)
class RefusedMigrationIT {

  private static final String REFUSED = "A migration of the outbox has refused to run";

  private static final String INSERTS_IN_SLOT =
      """
      SELECT count(*) FROM pg_logical_slot_peek_binary_changes(
        'refused', NULL, NULL, 'proto_version', '1', 'publication_names', 'refused')
      WHERE get_byte(data, 0) = ascii('I')\
      """;

  private static final String ARCHIVE =
      """
      CREATE TABLE archive (LIKE outbox);
      CREATE FUNCTION archive() RETURNS trigger LANGUAGE plpgsql
        AS $$ BEGIN INSERT INTO public.archive SELECT NEW.*; RETURN NULL; END $$;
      CREATE TRIGGER archive AFTER INSERT ON outbox FOR EACH ROW EXECUTE FUNCTION archive()\
      """;

  private final Servers.Database database = Servers.newDatabase();
  private final JdbcTemplate jdbc = new JdbcTemplate(database.dataSource());

  static class App {}

  @Test
  void should_write_and_name_the_command_when_a_slot_must_be_converted(CapturedOutput log)
      throws Exception {
    migrateTo(36);
    jdbc.execute("SELECT outbox_create('public', 'outbox', 'refused', 'refused')");
    jdbc.execute(
        "CREATE PUBLICATION refused FOR TABLE outbox, outbox_heartbeat WITH (publish = 'insert')");
    jdbc.execute("SELECT pg_create_logical_replication_slot('refused', 'pgoutput')");
    try {
      startAndWrite();

      assertThat(log).containsSubsequence(REFUSED, "outboxctl install");
      assertThat(number("SELECT outbox_installed_version()")).isEqualTo(36);
      assertThat(number(INSERTS_IN_SLOT)).isOne();
    } finally {
      jdbc.execute("SELECT pg_drop_replication_slot('refused')");
    }
  }

  @Test
  void should_write_and_log_the_remedy_when_the_new_column_would_break_a_trigger(CapturedOutput log)
      throws Exception {
    migrateTo(32);
    jdbc.execute(ARCHIVE);

    startAndWrite();

    assertThat(log).containsSubsequence(REFUSED, "trigger");
    assertThat(number("SELECT outbox_installed_version()")).isEqualTo(35);
    assertThat(number("SELECT count(*) FROM archive")).isOne();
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

  private void startAndWrite() throws Exception {
    Map<String, Object> properties = database.properties();
    properties.put("spring.data.jpa.repositories.enabled", false);
    try (ConfigurableApplicationContext app = Servers.start(App.class, properties)) {
      app.getBean(TransactionTemplate.class)
          .executeWithoutResult(status ->
              app.getBean(Outbox.class).publish(OutboxEvent.of("order", "1", "Placed", "{}")));

      assertThat(Servers.health(app)).startsWith("UP").doesNotContain("unreadable");
    }
  }

  private Long number(String query) {
    return jdbc.queryForObject(query, Long.class);
  }
}
