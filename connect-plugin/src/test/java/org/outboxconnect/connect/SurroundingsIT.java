package org.outboxconnect.connect;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.TimeZone;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.schema.SchemaScripts;

/** Names, time zones and defaults that others have chosen. */
@Tag("ci")
class SurroundingsIT {

  private static final int QUIET = 5;

  @AutoClose private final PollingDatabase database;

  SurroundingsIT() throws SQLException {
    database = new PollingDatabase();
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTC", "Asia/Kolkata", "America/New_York", "Pacific/Chatham"})
  void should_say_the_same_time_in_each_zone_when_clocks_are_set_back(String zone)
      throws Exception {
    database.write("a", "1");
    database.run("UPDATE outbox SET created_at = '2026-11-01 05:30:00.25+00'");
    Map<String, String> settings = database.settings();
    settings.put("created.at.header", "true");
    TimeZone before = TimeZone.getDefault();
    TimeZone.setDefault(TimeZone.getTimeZone(zone));
    try (DrivenTask task = new DrivenTask(settings)) {
      List<SourceRecord> records = task.await(1);
      task.acknowledge(records);

      assertThat(records.get(0).headers().lastWithName("createdAt").value())
          .isEqualTo("2026-11-01T05:30:00.250000Z");
    } finally {
      TimeZone.setDefault(before);
    }
    assertThat(database.texts("SELECT now() - published_at BETWEEN '0' AND '10 min' FROM outbox"))
        .containsExactly("t");
  }

  /** No pool has a say in its session; the defaults of the database are what is left. */
  @Test
  void should_commit_its_marks_at_once_whatever_the_defaults_are() throws Exception {
    String alter = "ALTER DATABASE %s SET ".formatted(database.settings().get("database.dbname"));
    database.run(
        alter + "default_transaction_isolation = serializable",
        alter + "idle_session_timeout = 1",
        alter + "statement_timeout = 1");
    database.fill("outbox", 1000);
    try (DrivenTask task = new DrivenTask(database.settings())) {
      task.acknowledge(task.await(1000));

      assertThat(task.rest(QUIET)).isEmpty();
      assertThat(database.unpublished()).isEmpty();
      assertThat(task.count("sessions-opened-total")).isEqualTo(1);
    }
  }

  @Test
  void should_show_nothing_to_other_slots_when_it_flushes_the_wal() throws Exception {
    database.write("a", "1");
    database.run(
        "CREATE PUBLICATION neighbour",
        "SELECT pg_create_logical_replication_slot('neighbour', 'pgoutput', true)");
    try (DrivenTask task = new DrivenTask(database.settings())) {
      task.await(1);

      assertThat(
              database.texts(
                  "SELECT chr(get_byte(data, 0)) FROM pg_logical_slot_get_binary_changes('neighbour', NULL, NULL, 'proto_version', '1', 'publication_names', 'neighbour', 'messages', 'true')"))
          .isEmpty();
    } finally {
      database.run("SELECT pg_drop_replication_slot('neighbour')");
    }
  }

  @Test
  void should_relay_when_database_schema_and_table_have_odd_names() throws Exception {
    String name = "My shop?-$&a=%";
    String table = "\"Odd ?\".\"Out %s\"";
    database.server().createDatabase(name);
    Map<String, String> settings = database.settings();
    settings.putAll(Map.of("database.dbname", name, "table", table));
    try (Connection odd = database.server().dataSource(name).getConnection()) {
      SchemaScripts.OUTBOX.apply(odd);
      PollingDatabase.run(
          odd,
          "CREATE SCHEMA \"Odd ?\"",
          "SELECT outbox_create('Odd ?', 'Out %s')",
          "SELECT outbox_create_polling('%s')".formatted(table),
          "INSERT INTO %s VALUES (gen_random_uuid(), 'Order', 'a', 'Made', '1')".formatted(table));

      try (DrivenTask task = new DrivenTask(settings)) {
        task.acknowledge(task.await(1));
      }

      assertThat(PollingDatabase.texts(odd, "SELECT count(published_at) FROM " + table))
          .containsExactly("1");
    }
  }
}
