package org.outboxconnect.spring.it.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.schema.SchemaMigrator;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.spring.InboxEventListener;
import org.outboxconnect.spring.Outbox;
import org.outboxconnect.spring.it.LatestBootOnly;
import org.outboxconnect.spring.it.Servers;
import org.outboxconnect.test.OutboxRecorder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;

/** The property outbox.migrations.schema, and the ways in which tests reset a database. */
@Tag("extended")
@LatestBootOnly
@ExtendWith(OutputCaptureExtension.class)
class OwnSchemaIT {

  private static final Duration GENEROUS = Duration.ofSeconds(60);
  private static final String TRUNCATE_ALL =
      "DO $$ BEGIN EXECUTE (SELECT 'TRUNCATE ' || string_agg(quote_ident(tablename), ', ') FROM pg_tables WHERE schemaname = 'public'); END $$";

  static class Plain {}

  static class Shipping {
    private final JdbcTemplate jdbc;

    Shipping(JdbcTemplate jdbc) {
      this.jdbc = jdbc;
    }

    @InboxEventListener(consumer = "${test.name}", topics = "${test.name}.events")
    void on(InboxMessage message) {
      jdbc.update("INSERT INTO shipments VALUES (?)", message.eventType());
    }
  }

  @Import(Shipping.class)
  static class Listening {}

  private final Servers.Database database = Servers.newDatabase();
  private final JdbcTemplate jdbc = new JdbcTemplate(database.dataSource());
  private final Map<String, Object> properties = database.properties();

  @TempDir private Path scripts;

  @BeforeEach
  void configure() throws Exception {
    Files.writeString(scripts.resolve("V1__shipments.sql"), "CREATE TABLE shipments (type text);");
    properties.put("spring.data.jpa.repositories.enabled", false);
    properties.put("spring.flyway.locations", "filesystem:" + scripts);
    properties.put("spring.flyway.clean-disabled", false);
    properties.put("logging.level.org.springframework.boot.SpringApplication", "off");
    properties.put("outbox.migrations.schema", "outbox_connect");
  }

  @Test
  void should_apply_no_earlier_event_again_when_a_test_truncates_all_tables() {
    try (ConfigurableApplicationContext app = listenAndTruncate()) {
      publish(app, "Second");

      await().atMost(GENEROUS).until(() -> shipments().contains("Second"));
      assertThat(shipments()).containsExactly("Second");
    }
  }

  @Test
  void should_name_the_truncation_when_the_inbox_is_in_public(CapturedOutput log) {
    properties.remove("outbox.migrations.schema");
    try (ConfigurableApplicationContext app = listenAndTruncate()) {
      publish(app, "Second");

      await().atMost(GENEROUS).until(() -> shipments().contains("First"));
      assertThat(log)
          .contains(
              "truncated all tables, exclude inbox, inbox_*",
              "outbox.migrations.schema=outbox_connect");
    }
  }

  private ConfigurableApplicationContext listenAndTruncate() {
    Servers.broker().createTopic(database.name() + ".events", 1);
    Servers.broker()
        .createTopic(database.name() + ".dead-letters", 1, Map.of("retention.ms", "-1"));
    properties.put("test.name", database.name());
    properties.put("spring.flyway.enabled", true);
    properties.put("spring.kafka.bootstrap-servers", Servers.broker().bootstrapServers());
    properties.put("outbox.relay.enabled", true);
    ConfigurableApplicationContext app = Servers.start(Listening.class, properties);
    publish(app, "First");
    await().atMost(GENEROUS).until(() -> shipments().contains("First"));
    jdbc.execute(TRUNCATE_ALL);
    return app;
  }

  @Test
  void should_publish_after_flyway_has_cleaned_and_migrated() {
    try (ConfigurableApplicationContext app = startAndClean();
        OutboxRecorder recorder = OutboxRecorder.start(database.dataSource())) {
      publish(app, "Placed");

      assertThat(recorder.events()).hasSize(1);
    }
  }

  @Test
  void should_name_the_property_when_flyway_has_cleaned_an_outbox_in_public() {
    properties.remove("outbox.migrations.schema");
    try (ConfigurableApplicationContext app = startAndClean()) {
      assertThatThrownBy(() -> publish(app, "Placed"))
          .hasMessageContaining("outbox.migrations.schema=outbox_connect");
    }
  }

  private ConfigurableApplicationContext startAndClean() {
    properties.put("spring.flyway.enabled", true);
    ConfigurableApplicationContext app = Servers.start(Plain.class, properties);
    app.getBean(Flyway.class).clean();
    app.getBean(Flyway.class).migrate();
    return app;
  }

  @Test
  void should_place_only_the_part_that_is_not_installed_yet() throws Exception {
    SchemaMigrator.migrate(database.dataSource(), SchemaScripts.INBOX, "public");

    Servers.start(Plain.class, properties).close();
    properties.put("outbox.migrations.schema", "another");
    Servers.start(Plain.class, properties).close();

    try (Connection connection = database.dataSource().getConnection()) {
      assertThat(SchemaMigrator.versions(connection, SchemaScripts.INBOX))
          .containsOnlyKeys("public");
      assertThat(SchemaMigrator.versions(connection, SchemaScripts.OUTBOX))
          .containsOnlyKeys("outbox_connect");
    }
  }

  @Test
  void should_keep_its_schema_when_a_neighbour_installs_in_outbox_connect() throws Exception {
    properties.put("outbox.migrations.schema", "billing");
    Servers.start(Plain.class, properties).close();
    SchemaMigrator.migrate(database.dataSource(), SchemaScripts.OUTBOX, "outbox_connect");

    try (ConfigurableApplicationContext app = Servers.start(Plain.class, properties)) {
      publish(app, "Placed");
    }

    assertThat(jdbc.queryForList("SELECT FROM billing.outbox")).hasSize(1);
  }

  /** A service can have a setting of its own with this name, also as the variable OUTBOX_SCHEMA. */
  @Test
  void should_keep_the_inbox_on_the_search_path_when_the_service_has_its_own_outbox_schema()
      throws Exception {
    properties.remove("outbox.migrations.schema");
    properties.put("outbox.schema", "billing");
    properties.put("outbox.table", "${outbox.schema}.outbox");

    Servers.start(Plain.class, properties).close();

    try (Connection connection = database.dataSource().getConnection()) {
      assertThat(SchemaMigrator.versions(connection, SchemaScripts.OUTBOX))
          .containsOnlyKeys("billing");
      assertThat(SchemaMigrator.versions(connection, SchemaScripts.INBOX))
          .containsOnlyKeys("public");
    }
  }

  @Test
  void should_refuse_a_second_installation_until_the_service_names_it() throws Exception {
    properties.put("outbox.migrations.schema", "billing");
    Servers.start(Plain.class, properties).close();
    properties.put("outbox.migrations.schema", "sales");

    assertThatThrownBy(() -> Servers.start(Plain.class, properties))
        .hasStackTraceContaining("set outbox.table=sales.outbox]");
    properties.put("outbox.table", "sales.outbox");
    assertThatThrownBy(() -> Servers.start(Plain.class, properties))
        .hasStackTraceContaining("set outbox.inbox.schema=sales]");
    assertThat(jdbc.queryForList("SELECT FROM pg_namespace WHERE nspname = 'sales'")).isEmpty();

    properties.put("outbox.inbox.schema", "sales");
    try (ConfigurableApplicationContext app = Servers.start(Plain.class, properties)) {
      publish(app, "Placed");
    }
    assertThat(jdbc.queryForList("SELECT FROM sales.outbox")).hasSize(1);
  }

  @Test
  void should_ignore_a_neighbours_inbox_when_it_migrates_none() throws Exception {
    SchemaMigrator.migrate(database.dataSource(), SchemaScripts.INBOX, "billing");
    properties.put("outbox.migrations.inbox", false);

    try (ConfigurableApplicationContext app = Servers.start(Plain.class, properties)) {
      publish(app, "Placed");
    }

    assertThat(jdbc.queryForList("SELECT FROM outbox_connect.outbox")).hasSize(1);
  }

  @Test
  void should_refuse_to_choose_between_two_inboxes() throws Exception {
    SchemaMigrator.migrate(database.dataSource(), SchemaScripts.INBOX, "public");
    SchemaMigrator.migrate(database.dataSource(), SchemaScripts.INBOX, "outbox_connect");

    assertThatThrownBy(() -> Servers.start(Plain.class, properties))
        .hasStackTraceContaining("name it with outbox.inbox.schema");

    properties.put("outbox.inbox.schema", "public");
    Servers.start(Plain.class, properties).close();
  }

  @Test
  void should_warn_of_a_publication_of_all_tables(CapturedOutput log) {
    jdbc.execute("CREATE PUBLICATION everything FOR ALL TABLES");

    Servers.start(Plain.class, properties).close();

    assertThat(log).contains("Publication [everything] will include the new tables of the outbox");
  }

  private void publish(ConfigurableApplicationContext app, String type) {
    app.getBean(TransactionTemplate.class)
        .executeWithoutResult(status ->
            app.getBean(Outbox.class).publish(OutboxEvent.of(database.name(), "1", type, "{}")));
  }

  private List<String> shipments() {
    return jdbc.queryForList("SELECT type FROM shipments", String.class);
  }
}
