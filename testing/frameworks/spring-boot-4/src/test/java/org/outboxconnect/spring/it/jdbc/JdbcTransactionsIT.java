package org.outboxconnect.spring.it.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.MeterRegistry;
import java.util.Map;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.spring.Outbox;
import org.outboxconnect.spring.it.Servers;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/** Publishing in savepoints and through a read-replica proxy. */
@Tag("ci")
class JdbcTransactionsIT {

  static class Replicated {
    @Bean
    DataSource dataSource() {
      Servers.Database database = Servers.newDatabase();
      LazyConnectionDataSourceProxy proxy =
          new LazyConnectionDataSourceProxy(database.dataSource());
      proxy.setReadOnlyDataSource(database.dataSource());
      return proxy;
    }

    @Bean
    PlatformTransactionManager transactionManager(DataSource dataSource) {
      return new DataSourceTransactionManager(dataSource);
    }
  }

  private static OutboxEvent event(String type) {
    return OutboxEvent.of("order", "1", type, "{}");
  }

  @Test
  void should_count_no_event_of_a_savepoint_that_rolls_back_and_refuse_a_read_only_transaction() {
    Map<String, Object> properties =
        Map.of("spring.data.jpa.repositories.enabled", false, "outbox.mode", "retained");
    try (ConfigurableApplicationContext app = Servers.start(Replicated.class, properties)) {
      Outbox outbox = app.getBean(Outbox.class);
      TransactionTemplate nested =
          new TransactionTemplate(app.getBean(PlatformTransactionManager.class));
      nested.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);

      nested.executeWithoutResult(outer -> {
        outbox.publish(event("Before"));
        nested.executeWithoutResult(inner -> {
          nested.executeWithoutResult(innermost -> outbox.publish(event("RolledBack")));
          inner.setRollbackOnly();
        });
        nested.executeWithoutResult(inner -> outbox.publish(event("Released")));
      });
      nested.setReadOnly(true);
      assertThatThrownBy(() ->
              nested.executeWithoutResult(status -> {
                app.getBean(JdbcTemplate.class)
                    .execute("SELECT 1"); // from now on the proxy asks its target
                outbox.publish(event("ReadOnly"));
              }))
          .hasMessageContaining("transaction is read-only");

      assertThat(app.getBean(MeterRegistry.class).get("outbox.events.committed").counters())
          .extracting(counter -> counter.getId().getTag("type"))
          .containsExactlyInAnyOrder("Before", "Released")
          .containsExactlyInAnyOrderElementsOf(
              app.getBean(JdbcTemplate.class)
                  .queryForList("SELECT event_type FROM outbox", String.class));
    }
  }
}
