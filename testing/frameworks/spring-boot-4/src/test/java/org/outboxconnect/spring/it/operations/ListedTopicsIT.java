package org.outboxconnect.spring.it.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.spring.it.LatestBootOnly;
import org.outboxconnect.spring.it.Servers;
import org.springframework.jdbc.core.JdbcTemplate;

/** A service lists topics, and leaves their delivery to a connector. */
@Tag("extended")
@LatestBootOnly
class ListedTopicsIT {

  static class Plain {}

  private final Servers.Database database = Servers.newDatabase();
  private final JdbcTemplate admin = new JdbcTemplate(database.dataSource());
  private final Map<String, Object> properties = database.properties();

  ListedTopicsIT() {
    properties.put("outbox.kafka.topics", "orders,payments-.*");
    properties.put("outbox.relay.enabled", false);
    properties.put("spring.data.jpa.repositories.enabled", false);
    properties.put("logging.level.org.springframework.boot.SpringApplication", "off");
  }

  @Test
  void should_start_only_when_the_outbox_accepts_every_listed_topic() {
    assertThatThrownBy(this::start)
        .hasStackTraceContaining("No relay accepts [orders, payments-.*]")
        .hasStackTraceContaining(
            "outboxctl install --url ADMIN_URL --schema public --connect CONNECT_URL --explicit-topics 'orders,payments-.*'");

    admin.execute("SELECT outbox_allow_topics('{orders}')");
    assertThatThrownBy(this::start).hasStackTraceContaining("No relay accepts [payments-.*]");

    admin.execute("SELECT outbox_allow_topics('{orders,pay.*}'), outbox_set_relay('polling')");
    start();
    assertThat(admin.queryForList("SELECT FROM outbox")).isEmpty();
  }

  @Test
  void should_ask_as_a_role_that_may_only_write() {
    properties.put("outbox.kafka.enabled", false);
    start();
    admin.execute(
        "CREATE USER %1$s PASSWORD 'secret'; GRANT EXECUTE ON FUNCTION outbox_write(uuid[], text[], text[], text[], text[], text[]) TO %1$s"
            .formatted(database.name()));
    properties.remove("outbox.kafka.enabled");
    properties.put("spring.datasource.username", database.name());
    properties.put("spring.datasource.password", "secret");
    properties.put("outbox.migrations.enabled", false);
    properties.put("outbox.housekeeping.enabled", false);

    assertThatThrownBy(this::start).hasStackTraceContaining("No relay accepts");
  }

  private void start() {
    Servers.start(Plain.class, properties).close();
  }
}
