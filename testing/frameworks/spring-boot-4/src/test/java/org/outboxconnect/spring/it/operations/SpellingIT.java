package org.outboxconnect.spring.it.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.spring.it.LatestBootOnly;
import org.outboxconnect.spring.it.Servers;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;

/** Properties whose names or values are spelled in another way than in the manual. */
@Tag("extended")
@LatestBootOnly
class SpellingIT {

  static class Plain {}

  @ConfigurationProperties("outbox.kafka")
  record OwnProperties(String topic) {}

  @EnableConfigurationProperties(OwnProperties.class)
  static class WithOwnProperties {}

  private final Servers.Database database = Servers.newDatabase();
  private final JdbcTemplate jdbc = new JdbcTemplate(database.dataSource());
  private final Map<String, Object> properties = database.properties();

  SpellingIT() {
    properties.put("spring.data.jpa.repositories.enabled", false);
    properties.put("logging.level.org.springframework.boot.SpringApplication", "off");
  }

  @ParameterizedTest
  @ValueSource(strings = {"yes", "true "})
  void should_relay_when_spring_reads_the_switch_as_true(String value) {
    properties.put("outbox.relay.enabled", value);
    properties.put("spring.kafka.bootstrap-servers", Servers.broker().bootstrapServers());

    try (ConfigurableApplicationContext app = Servers.start(Plain.class, properties)) {
      assertThat(app.containsBean("outboxRelay")).isTrue();
      jdbc.execute("SELECT outbox_append('%s', '1', 'Placed', '{}')".formatted(database.name()));

      await()
          .atMost(Duration.ofSeconds(60))
          .until(
              () -> jdbc.queryForList("SELECT FROM outbox WHERE published_at IS NULL").isEmpty());
    }
  }

  @ParameterizedTest
  @CsvSource({
    "outbox.housekeeping.enabled, no, outboxHousekeeping, false",
    "outbox.housekeeping.enabled, on, outboxHousekeeping, true",
    "management.health.outbox.enabled, 0, outboxHealthIndicator, false"
  })
  void should_follow_springs_reading_of_a_switch(
      String property, String value, String bean, boolean exists) {
    properties.put(property, value);

    try (ConfigurableApplicationContext app = Servers.start(Plain.class, properties)) {
      assertThat(app.containsBean(bean)).isEqualTo(exists);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "outbox.kafka.topic, outbox.kafka.topics",
    "outbox.migration.schema, outbox.migrations.schema"
  })
  void should_fail_before_the_migrations_when_a_name_is_misspelt(String wrong, String right) {
    properties.put(wrong, "orders");

    assertThatThrownBy(() -> Servers.start(Plain.class, properties))
        .hasMessageContainingAll("[" + wrong + "]", "rename it to " + right);
    assertThat(jdbc.queryForList("SELECT FROM pg_tables WHERE tablename = 'outbox'")).isEmpty();
  }

  @Test
  void should_start_when_the_application_binds_a_similar_name_itself() {
    properties.put("outbox.kafka.topic", "orders");
    properties.put("outbox.poll-interval", "5s");

    try (ConfigurableApplicationContext app = Servers.start(WithOwnProperties.class, properties)) {
      assertThat(app.getBean(OwnProperties.class).topic()).isEqualTo("orders");
    }
  }

  @Test
  void should_fail_when_spring_cannot_read_a_switch() {
    properties.put("management.health.outbox.enabled", "never");

    assertThatThrownBy(() -> Servers.start(Plain.class, properties))
        .hasStackTraceContaining("management.health.outbox.enabled");
  }
}
