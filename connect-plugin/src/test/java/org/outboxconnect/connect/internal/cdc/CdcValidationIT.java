package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.SQLException;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.common.config.ConfigValue;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.connect.OutboxCdcSource;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;

@Tag("ci")
class CdcValidationIT {

  private static CdcDatabase database;

  @BeforeAll
  static void create() throws SQLException {
    database = new CdcDatabase();
    database.run(
        "CREATE ROLE no_replication LOGIN PASSWORD 'secret' IN ROLE outbox_relay",
        "CREATE ROLE no_relay LOGIN REPLICATION PASSWORD 'secret'",
        "CREATE PUBLICATION empty",
        "CREATE PUBLICATION other_service FOR TABLE outbox, outbox_heartbeat",
        "SELECT outbox_create('public', 'released', 'released', 'released')",
        "CREATE PUBLICATION released FOR TABLE released",
        "SELECT pg_create_logical_replication_slot('released', 'pgoutput')");
  }

  @AfterAll
  static void drop() throws SQLException {
    database.close();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          table.include.list                     | outbox         | public.outbox
          table.exclude.list                     | a,.*box        | public.outbox
          schema.include.list                    | sales          | public.outbox
          schema.exclude.list                    | PUBLIC         | public.outbox
          table.include.list                     | (              | regular expression
          column.exclude.list                    | .*.headers     | columns
          column.truncate.to.9.chars             | .*.payload     | columns
          skipped.operations                     | c,u,d,t        | every insert is an event
          snapshot.mode                          | when_needed    | no_data
          slot.drop.on.stop                      | true           | outlast
          slot.stream.params                     | messages=false | filter
          lsn.flush.mode                         | connector_and_driver | acknowledged
          publication.autocreate.mode            | filtered       | disabled
          event.processing.failure.handling.mode | skip           | skip an event
          heartbeat.interval.ms                  | 0              | at least
          errors.tolerance                       | all            | quarantine
          producer.override.acks                 | 1              | broker failure
          transforms                             | ''             | routes
          database.dbname                        | shop?ssl=false | URL
          database.dbname                        | missing        | does not exist
          database.password                      | wrong          | password
          database.user                          | no_replication | REPLICATION
          database.user                          | no_relay       | outbox_role('relay')
          driver.authenticationPluginClassName   | no.Tokens      | plugin's folder
          driver.socketFactory                   | no.Sockets     | plugin's folder
          database.socketFactory                 | no.Sockets     | plugin's folder
          slot.name                              | missing        | does not exist
          publication.name                       | OrderEvents    | without capitals
          publication.name                       | a,outbox       | without capitals
          publication.name                       | missing        | does not exist
          publication.name                       | empty          | is registered for
          publication.name                       | other_service  | is registered for
          slot.nmae                              | outbox         | did you mean slot.name
          databse.sslmode                        | verify-full    | did you mean database.sslmode
          max.queue.size                         | 1              | max.queue.size
          """)
  void should_reject_a_value_on_its_key(String key, String value, String reason) {
    Map<String, String> errors = errors(key, value);

    if (key.startsWith("database.")) {
      assertThat(errors.remove("connector.class")).contains(key).doesNotContain(value);
    }
    assertThat(errors).containsOnlyKeys(key);
    assertThat(errors.get(key)).contains(reason);
  }

  @Test
  void should_accept_the_settings_of_a_connector_that_had_the_direct_reader() {
    assertThat(errors("reader", "direct", "max.batch.size", "20000")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"127.0.0.1:5432,127.0.0.1", "[::1]"})
  void should_explain_a_host_that_only_the_direct_reader_accepted(String host) {
    assertThat(errors("database.hostname", host).get("database.hostname")).contains("a DNS name");
    assertThatThrownBy(() -> new DrivenCdcTask(database.settings("database.hostname", host)))
        .hasMessageContainingAll("database.hostname", "[Hint: use a DNS name");
  }

  @Test
  void should_reject_a_publication_without_heartbeats() {
    assertThat(errors("slot.name", "released", "publication.name", "released"))
        .hasEntrySatisfying(
            "publication.name",
            error -> assertThat(error).contains("outbox_heartbeat", "2_publication.sql"));
  }

  @Test
  void should_reject_a_chain_whose_smts_miss_the_events() {
    assertThat(
            errors(
                "transforms", "outbox,guard",
                "transforms.guard.type", "OutboxGuard",
                "transforms.outbox.predicate", "insert",
                "transforms.outbox.negate", "true",
                "predicates.insert.type", "org.outboxconnect.smt.IsOutboxInsert"))
        .containsOnlyKeys("transforms", "transforms.outbox.predicate");
  }

  @Test
  void should_accept_the_harmless_settings_of_a_file_for_debezium() {
    assertThat(
            errors(
                "table.include.list", ".*\\.outbox",
                "guardrail.collections.max", "1",
                "skipped.operations", "none",
                "snapshot.mode", "NO_DATA",
                "message.prefix.exclude.list", "(?s).*",
                "heartbeat.action.query", "SELECT 1",
                "errors.tolerance", "none"))
        .isEmpty();
  }

  @Test
  void should_keep_debezium_from_confirming_the_slot_by_itself_at_a_shutdown() {
    String key = "database.shutdown.drain.timeout.ms";

    assertThat(new CdcConfig(database.settings(key, "60000")).forDebezium()).doesNotContainKey(key);
  }

  private static Map<String, String> errors(String... overrides) {
    return errors(database.settings(overrides));
  }

  /** Returns the errors of Connect's validation, by key. */
  static Map<String, String> errors(Map<String, String> settings) {
    return new OutboxCdcSource()
        .validate(settings).configValues().stream()
            .filter(value -> !value.errorMessages().isEmpty())
            .collect(
                Collectors.toMap(ConfigValue::name, value -> value.errorMessages().toString()));
  }
}
