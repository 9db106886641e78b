package org.outboxconnect.spring.it.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.schema.SchemaMigrator;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.spring.it.LatestBootOnly;
import org.outboxconnect.spring.it.Servers;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.core.JdbcTemplate;

/** Properties that are copied from one service to the next. */
@Tag("extended")
@LatestBootOnly
@ExtendWith(OutputCaptureExtension.class)
class SecondServiceIT {

  static class Plain {}

  private final Servers.Database database = Servers.newDatabase();
  private final JdbcTemplate jdbc = new JdbcTemplate(database.dataSource());

  @BeforeEach
  void createSchemas() {
    jdbc.execute(
        "CREATE USER %1$s PASSWORD 'secret'; CREATE SCHEMA billing AUTHORIZATION %1$s"
            .formatted(database.name()));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void should_refuse_the_outbox_of_another_service_and_name_the_fix(
      boolean hasOwnLogin, CapturedOutput output) {
    start(propertiesOf("orders"));
    jdbc.execute("CREATE SCHEMA orders"); // as Hibernate does, later in the first start
    start(propertiesOf("orders,public"));
    assertThat(output).doesNotContain("two services");
    Map<String, Object> billing = propertiesOf("billing");
    if (hasOwnLogin) {
      billing.put("spring.datasource.username", database.name());
      billing.put("spring.datasource.password", "secret");
    }

    assertThatThrownBy(() -> start(billing))
        .rootCause()
        .hasMessageContainingAll("outbox.table=billing.outbox", "outbox.inbox.schema=billing");

    billing.put("outbox.table", "billing.outbox");
    billing.put("outbox.inbox.schema", "billing");
    start(billing);
    assertThat(
            jdbc.queryForList(
                "SELECT schemaname FROM pg_tables WHERE tablename = 'outbox'", String.class))
        .containsExactlyInAnyOrder("outbox_connect", "billing");
  }

  @Test
  void should_refuse_when_nothing_shows_whose_the_outbox_is(CapturedOutput output)
      throws Exception {
    SchemaMigrator.migrate(database.dataSource(), SchemaScripts.OUTBOX, "outbox_connect");
    start(propertiesOf("public"));
    Map<String, Object> billing = propertiesOf("billing");
    billing.put("outbox.table", "outbox_connect.outbox");
    start(billing);
    assertThat(output).doesNotContain("two services");

    billing.remove("outbox.table");
    billing.remove("outbox.migrations.schema");

    assertThatThrownBy(() -> start(billing))
        .rootCause()
        .hasMessageContainingAll(
            "outbox.table=billing.outbox", "outbox.table=outbox_connect.outbox");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void should_install_in_its_own_schema_beside_a_neighbour(boolean hasOwnLogin) {
    Map<String, Object> orders = propertiesOf("public");
    orders.remove("outbox.migrations.schema");
    start(orders);
    Map<String, Object> billing = propertiesOf("billing");
    billing.remove("outbox.migrations.schema");
    if (hasOwnLogin) {
      billing.put("spring.datasource.username", database.name());
      billing.put("spring.datasource.password", "secret");
    }

    start(billing);

    assertThat(jdbc.queryForList("SELECT FROM billing.outbox, billing.inbox")).isEmpty();
  }

  private Map<String, Object> propertiesOf(String searchPath) {
    Map<String, Object> properties = database.properties();
    properties.put("spring.datasource.url", database.jdbcUrl() + "?currentSchema=" + searchPath);
    properties.put("outbox.migrations.schema", "outbox_connect");
    properties.put("spring.data.jpa.repositories.enabled", false);
    properties.put("logging.level.org.springframework.boot.SpringApplication", "off");
    return properties;
  }

  private static void start(Map<String, Object> properties) {
    Servers.start(Plain.class, properties).close();
  }
}
