package org.outboxconnect.spring.it.reactive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.spring.it.reactive.ReactiveServiceIT.publish;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.Result;
import java.sql.SQLException;
import java.util.Map;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.outboxconnect.schema.SchemaMigrator;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.spring.it.Servers;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.r2dbc.connection.DelegatingConnectionFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A reactive service that was written for 0.6.0, whose starter left the database alone. */
@Tag("extended")
@ExtendWith(OutputCaptureExtension.class)
class ReplacedStarterIT {

  private static final int RELEASED_OUTBOX = 23;

  static class Plain {}

  static class SetsSearchPath implements BeanPostProcessor {
    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
      if (!(bean instanceof ConnectionFactory target)) {
        return bean;
      }
      return new DelegatingConnectionFactory(target) {
        @Override
        public Mono<? extends Connection> create() {
          return super.create().delayUntil(SetsSearchPath::set);
        }
      };
    }

    private static Flux<Long> set(Connection connection) {
      return Flux.from(connection.createStatement("SET search_path = public, billing").execute())
          .flatMap(Result::getRowsUpdated);
    }
  }

  @Import(SetsSearchPath.class)
  static class Wrapped {}

  private final ReactiveDatabase shop = ReactiveDatabase.create();
  private final DataSource owner =
      new DriverManagerDataSource(shop.database().jdbcUrl(), shop.database().name(), "secret");

  @Test
  void should_start_without_its_database_when_the_service_has_its_own_outbox_schema(
      CapturedOutput log) {
    Map<String, Object> properties = shop.properties();
    properties.merge("spring.r2dbc.url", "_missing", (url, more) -> url + "" + more);
    properties.put("outbox.schema", "billing");

    Servers.start(Plain.class, properties).close();

    assertThat(log).contains("Cannot look for the outbox and inbox");
  }

  @Test
  void should_start_when_only_its_migration_job_has_the_variables_of_flyway() {
    Map<String, Object> properties = shop.properties();
    properties.put("spring.flyway.url", "${MIGRATION_JOB_URL}");
    properties.put("spring.liquibase.url", shop.database().jdbcUrl());
    properties.put("spring.liquibase.password", "${MIGRATION_JOB_PASSWORD}");

    startAndPublish(Plain.class, properties);

    assertThat(eventsIn("public")).isOne();
  }

  @Test
  void should_leave_the_upgrade_to_the_tool_that_installed_the_outbox(CapturedOutput log)
      throws SQLException {
    migrateWithFlyway(String.valueOf(RELEASED_OUTBOX));
    Map<String, Object> properties = shop.properties();
    properties.put("logging.level.root", "info");

    startAndPublish(Plain.class, properties);

    assertThat(migrateWithFlyway("latest")).isPositive();
    assertThat(eventsIn("public")).isOne();
    assertThat(versions(SchemaScripts.INBOX)).isEmpty();
    assertThat(log).contains("outboxes in [public]", "set outbox.migrations.schema");
  }

  @Test
  void should_upgrade_in_place_when_it_sets_a_schema_for_the_migrations() throws SQLException {
    migrateWithFlyway(String.valueOf(RELEASED_OUTBOX));
    Map<String, Object> properties = shop.properties();
    properties.put("outbox.migrations.schema", "outbox_connect");

    startAndPublish(Plain.class, properties);

    assertThat(versions(SchemaScripts.OUTBOX).get("public")).isGreaterThan(RELEASED_OUTBOX);
    assertThat(eventsIn("public")).isOne();
  }

  @Test
  void should_create_no_second_installation_when_its_code_sets_the_search_path()
      throws SQLException {
    SchemaMigrator.migrate(owner, SchemaScripts.OUTBOX, "billing");
    SchemaMigrator.migrate(owner, SchemaScripts.INBOX, "billing");

    startAndPublish(Wrapped.class, shop.properties());

    assertThat(eventsIn("billing")).isOne();
    assertThat(versions(SchemaScripts.INBOX)).containsOnlyKeys("billing");
  }

  @Test
  void should_not_write_to_a_neighbours_outbox_when_its_code_sets_the_search_path()
      throws SQLException {
    SchemaMigrator.migrate(owner, SchemaScripts.OUTBOX, "billing");
    SchemaMigrator.migrate(owner, SchemaScripts.OUTBOX, "outbox_connect");

    startAndPublish(Wrapped.class, shop.properties());

    assertThat(eventsIn("billing")).isOne();
  }

  @Test
  void should_find_outbox_connect_when_it_has_the_only_outbox() throws SQLException {
    SchemaMigrator.migrate(owner, SchemaScripts.OUTBOX, "outbox_connect");

    startAndPublish(Plain.class, shop.properties());

    assertThat(eventsIn("outbox_connect")).isOne();
  }

  @Test
  void should_add_the_inbox_when_a_first_installation_stopped_after_the_outbox()
      throws SQLException {
    SchemaMigrator.migrate(owner, SchemaScripts.OUTBOX, null);

    startAndPublish(Plain.class, shop.properties());

    assertThat(versions(SchemaScripts.INBOX)).containsOnlyKeys("public");
  }

  private int migrateWithFlyway(String target) {
    return Flyway.configure()
        .dataSource(owner)
        .locations("classpath:org/outboxconnect/schema/migrations/outbox")
        .table("outbox_schema_history")
        .target(target)
        .load()
        .migrate()
        .migrationsExecuted;
  }

  private static void startAndPublish(Class<?> service, Map<String, Object> properties) {
    try (ConfigurableApplicationContext app = Servers.start(service, properties)) {
      publish(app);
    }
  }

  private int eventsIn(String schema) {
    return shop.jdbc().queryForList("SELECT FROM %s.outbox".formatted(schema)).size();
  }

  private Map<String, Integer> versions(SchemaScripts part) throws SQLException {
    try (java.sql.Connection connection = owner.getConnection()) {
      return SchemaMigrator.versions(connection, part);
    }
  }
}
