package org.outboxconnect.spring.it.reactive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.spring.it.Servers;
import org.outboxconnect.stack.postgres.PgBouncer;
import org.outboxconnect.testing.RequiredTool;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;

/** A reactive service behind PgBouncer in transaction mode. */
@Tag("extended")
@RequiredTool("pgbouncer")
class ReactivePoolerIT {

  @Import(ReactiveOrders.class)
  static class Example {}

  private final ReactiveDatabase shop = ReactiveDatabase.create();

  @Test
  void should_start_repeatedly_and_relay_through_a_direct_url() throws Exception {
    try (PgBouncer pooler = PgBouncer.before(Servers.postgres(), shop.database().name())) {
      Map<String, Object> properties = shop.propertiesOfExample();
      properties.put(
          "spring.r2dbc.url",
          "r2dbc:postgresql://127.0.0.1:%d/%s?preparedStatementCacheQueries=0"
              .formatted(pooler.port(), shop.database().name()));
      properties.put("outbox.relay.enabled", false);
      for (int start = 0; start < 3; start++) {
        Servers.start(Example.class, properties).close();
      }

      // The pooler logs in as the superuser, who therefore owns the outbox.
      shop.jdbc().execute("ALTER ROLE %s SUPERUSER".formatted(shop.database().name()));
      properties.put("outbox.relay.enabled", true);
      properties.put("outbox.jdbc-url", shop.database().jdbcUrl());
      try (ConfigurableApplicationContext app = Servers.start(Example.class, properties)) {
        app.getBean(ReactiveOrders.class).place("o-1").block();

        await()
            .atMost(Duration.ofMinutes(1))
            .untilAsserted(
                () -> assertThat(shop.jdbc().queryForList("SELECT * FROM shipments")).hasSize(1));
      }
    }
  }
}
