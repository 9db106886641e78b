package org.outboxconnect.connect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigValue;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.ExactlyOnceSupport;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.postgres.PgBouncer;
import org.outboxconnect.testing.RequiredTool;

/** What the connector says of its configuration before it runs, and on which key. */
@Tag("extended")
class PollingOutboxSourceIT {

  private static final PollingOutboxSource CONNECTOR = new PollingOutboxSource();

  private static PollingDatabase database;

  @BeforeAll
  static void createDatabase() throws SQLException {
    database = new PollingDatabase();
    SchemaScripts.ROLES.apply(database.connect());
    database.run(
        "DROP ROLE IF EXISTS poller, stranger",
        "CREATE ROLE poller LOGIN PASSWORD 'right' IN ROLE outbox_poller",
        "CREATE ROLE stranger LOGIN PASSWORD 'right'",
        "CREATE TABLE no_columns ()",
        "CREATE TABLE no_index (LIKE outbox INCLUDING IDENTITY)",
        "SELECT outbox_create('public', 'no_parked')",
        "SELECT outbox_create('public', 'cached')",
        "SELECT outbox_create_polling('cached')",
        "ALTER SEQUENCE cached_position_seq CACHE 10");
  }

  @AfterAll
  static void dropDatabase() throws SQLException {
    database.run("DROP OWNED BY poller, stranger", "DROP ROLE poller, stranger");
    database.close();
  }

  private static Map<String, String> settings() {
    Map<String, String> settings = new HashMap<>(database.settings());
    settings.put("database.user", "poller");
    settings.put("database.password", "right");
    return settings;
  }

  /** All messages, each behind its key. */
  private static List<String> faults(Map<String, String> settings) {
    return CONNECTOR.validate(settings).configValues().stream()
        .flatMap(value -> value.errorMessages().stream().map(text -> describe(value, text)))
        .toList();
  }

  private static String describe(ConfigValue value, String message) {
    return value.name() + ": " + message;
  }

  @Test
  void should_find_nothing_when_the_login_has_the_role_and_no_more() throws Exception {
    assertThat(faults(settings())).isEmpty();

    String id = database.write("a", "1");
    try (DrivenTask task = new DrivenTask(settings())) {
      task.refuse(task.await(1));
      task.acknowledge(task.await(1));
      task.rest(3);
    }
    assertThat(database.texts("SELECT id FROM outbox WHERE published_at IS NOT NULL")).contains(id);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "database.hostname | nowhere.invalid | database.hostname: ",
        "database.port     | 1               | database.hostname: Connection to 127.0.0.1:1 refused",
        "database.dbname   | other           | database.dbname: FATAL: database \"other\" does not exist",
        "database.password | wrong           | database.password: FATAL: password authentication failed",
        "database.port     | many            | database.port: Invalid value many",
        "table             | elsewhere       | table: The table does not exist",
        "table             | no_columns      | table: Table public.no_columns: It lacks the columns ",
        "table             | no_index        | table: Table public.no_index: No valid index on position",
        "table             | no_parked       | table: Table public.no_parked: Table public.no_parked_parked is missing",
        "table             | cached          | table: Table public.cached: The sequence for column [position] needs",
        "notify.enabled    | true            | notify.enabled: Table public.outbox has no outbox_notify trigger.",
        "topic.pattern     | a b             | topic.pattern: Invalid value a b",
        "aggregate.types   | a.b,a_b         | aggregate.types: ",
        "park.policy       | drop            | park.policy: Invalid value drop",
        "pool.interval.ms  | 10              | pool.interval.ms: Unknown: did you mean poll.interval.ms",
      })
  void should_name_the_key_and_what_to_do(String key, String value, String message) {
    Map<String, String> settings = settings();
    if (key.equals("table") && !value.equals("elsewhere")) {
      settings.putAll(database.settings()); // the superuser may read them all
    }
    settings.put(key, value);

    assertThat(faults(settings)).anyMatch(fault -> fault.startsWith(message));
    assertThat(faults(settings).toString()).doesNotContain("right", "wrong");
  }

  @Test
  void should_refuse_a_login_from_which_rows_can_be_hidden() throws SQLException {
    database.run("ALTER TABLE outbox ENABLE ROW LEVEL SECURITY");
    try {
      assertThat(faults(settings()))
          .singleElement()
          .asString()
          .contains("ALTER ROLE poller BYPASSRLS");

      database.run("ALTER ROLE poller BYPASSRLS");
      assertThat(faults(settings())).isEmpty();
    } finally {
      database.run(
          "ALTER TABLE outbox DISABLE ROW LEVEL SECURITY", "ALTER ROLE poller NOBYPASSRLS");
    }
  }

  @Test
  void should_name_the_roles_script_when_the_login_has_no_right() {
    Map<String, String> settings = settings();
    settings.put("database.user", "stranger");

    assertThat(faults(settings))
        .anyMatch(fault -> fault.startsWith("table: ") && fault.contains("1_roles.sql"));
  }

  @ParameterizedTest
  @CsvSource({"extra_float_digits", "'extra_float_digits, options'"})
  @RequiredTool("pgbouncer")
  void should_refuse_a_pooler_also_one_that_takes_all_parameters(String ignored) throws Exception {
    String name = database.settings().get("database.dbname");
    try (PgBouncer bouncer = PgBouncer.before(database.server(), name, ignored)) {
      Map<String, String> settings = settings();
      settings.put("database.port", Integer.toString(bouncer.port()));

      assertThat(faults(settings))
          .satisfiesExactly(
              fault -> assertThat(fault).startsWith("database.hostname: ").contains("pooler"),
              fault -> assertThat(fault).startsWith("connector.class: ").contains("[Hint: "));
    }
  }

  @Test
  @RequiredTool("pgbouncer")
  void should_refuse_a_pooler_whose_sessions_have_the_requested_options() throws Exception {
    try (PollingDatabase pooled = new PollingDatabase()) {
      Map<String, String> settings = pooled.settings();
      String name = settings.get("database.dbname");
      pooled.run("ALTER DATABASE %s SET idle_session_timeout = '1min'".formatted(name));
      settings.put("session.timeout.ms", "60000");
      try (PgBouncer bouncer =
          PgBouncer.before(pooled.server(), name, "extra_float_digits, options")) {
        settings.put("database.port", Integer.toString(bouncer.port()));

        try (DrivenTask task = new DrivenTask(settings)) {
          assertThatThrownBy(task::poll).hasMessageContaining("Found a pooler");
        }
      }
    }
  }

  @Test
  void should_relay_through_a_proxy_that_announces_other_process_ids() throws Exception {
    try (ProcessIdProxy proxy = new ProcessIdProxy(database.server().port())) {
      Map<String, String> settings = settings();
      settings.put("database.port", Integer.toString(proxy.port()));
      settings.put("database.sslmode", "disable");

      assertRelays(settings);
      assertThat(proxy.rewritten()).isPositive();
    }
  }

  @Test
  void should_relay_without_the_privilege_to_emit_messages() throws Exception {
    String overloads =
        database
            .texts(
                "SELECT string_agg(oid::regprocedure::text, ', ') FROM pg_proc WHERE proname = 'pg_logical_emit_message'")
            .get(0);
    database.run("REVOKE EXECUTE ON FUNCTION %s FROM PUBLIC".formatted(overloads));

    assertRelays(settings());
  }

  @Test
  void should_log_in_with_the_credentials_as_given() throws Exception {
    String password = " a'b\"c&d=%20+\\n ä€ ";
    database.run(
        "CREATE ROLE \" odd & poller \" LOGIN PASSWORD $p$%s$p$ IN ROLE outbox_poller"
            .formatted(password));
    Map<String, String> settings = settings();
    settings.putAll(Map.of("database.user", " odd & poller ", "database.password", password));

    assertRelays(settings);
  }

  @ParameterizedTest
  @ValueSource(strings = {"database.user", "database.password"})
  void should_log_in_when_a_secret_file_ends_in_a_newline(String key) throws Exception {
    Map<String, String> settings = settings();
    settings.put(key, settings.get(key) + "\n");

    assertRelays(settings);
  }

  private static void assertRelays(Map<String, String> settings) throws Exception {
    assertThat(faults(settings)).isEmpty();
    database.write("relayed", "1");
    try (DrivenTask task = new DrivenTask(settings)) {
      task.acknowledge(task.await(1));
    }
    assertThat(database.unpublished()).isEmpty();
  }

  /** A worker whose host has vanished holds its locks until the server misses it. */
  @Test
  void should_have_the_server_miss_a_vanished_host_within_30_seconds() throws Exception {
    try (Connection session = new DatabaseSettings(new PollingConfig(settings())).open()) {
      String seconds =
          PollingDatabase.texts(
                  session,
                  "SELECT current_setting('tcp_keepalives_idle')::integer"
                      + " + current_setting('tcp_keepalives_interval')::integer"
                      + " * current_setting('tcp_keepalives_count')::integer")
              .get(0);
      assertThat(Integer.parseInt(seconds)).isBetween(10, 30);
    }
  }

  @Test
  void should_keep_no_offsets() {
    assertThat(CONNECTOR.exactlyOnceSupport(settings())).isEqualTo(ExactlyOnceSupport.UNSUPPORTED);
    assertThat(CONNECTOR.alterOffsets(settings(), new HashMap<>())).isTrue();
    assertThatThrownBy(() ->
            CONNECTOR.alterOffsets(
                settings(), Map.of(Map.of("table", "outbox"), Map.of("position", 1))))
        .isInstanceOf(ConnectException.class)
        .hasMessageContaining("published_at");
  }
}
