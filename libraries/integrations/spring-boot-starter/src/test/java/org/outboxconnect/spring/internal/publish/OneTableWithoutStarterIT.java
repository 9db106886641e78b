package org.outboxconnect.spring.internal.publish;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** The Spring sample of docs/guides/one-table.md, in a context without any bean of the starter. */
@Tag("extended")
class OneTableWithoutStarterIT {

  @EnableTransactionManagement
  static class Transactions {}

  static class Orders {
    private final JdbcTemplate jdbc;

    Orders(JdbcTemplate jdbc) {
      this.jdbc = jdbc;
    }

    // sample: spring
    private final OutboxWriter writer = OutboxWriter.builder().oneTable().build();

    @Transactional
    public void place(String orderId) {
      jdbc.update("INSERT INTO orders (id) VALUES (?)", orderId);
      OutboxEvent event = OutboxEvent.of("order", orderId, "OrderPlaced", "{\"total\": 12.5}");
      jdbc.execute((Connection connection) -> {
        writer.append(connection, event);
        return null;
      });
    }
    // sample: end
  }

  @Test
  void should_commit_and_roll_back_the_order_with_its_event() throws Exception {
    Path script = Path.of(System.getProperty("outbox.root"), "schema/one-table/outbox.sql");
    try (WorkFolder folder = WorkFolder.create();
        PostgresServer server = PostgresServer.builder().start(folder);
        AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext()) {
      JdbcTemplate jdbc = new JdbcTemplate(server.dataSource());
      JdbcTransactionManager manager = new JdbcTransactionManager(jdbc.getDataSource());
      jdbc.execute(Files.readString(script).replace("my_service", "CURRENT_USER"));
      jdbc.execute("CREATE TABLE orders (id text PRIMARY KEY)");
      jdbc.execute("SELECT pg_create_logical_replication_slot('outbox', 'pgoutput')");
      context.registerBean(JdbcTemplate.class, () -> jdbc);
      context.registerBean(JdbcTransactionManager.class, () -> manager);
      context.register(Transactions.class, Orders.class);
      context.refresh();
      Orders orders = context.getBean(Orders.class);

      orders.place("committed");
      new TransactionTemplate(manager)
          .executeWithoutResult(status -> {
            orders.place("rolled back");
            status.setRollbackOnly();
          });
      // The division by zero reaches the sample as a checked SQLException.
      jdbc.execute("ALTER TABLE outbox ADD CHECK (1 / (length(aggregate_id) - 7) > 0)");
      assertThatThrownBy(() -> orders.place("refused")).isInstanceOf(DataAccessException.class);

      assertThat(jdbc.queryForList("SELECT id FROM orders", String.class))
          .containsExactly("committed");
      assertThat(
              jdbc.queryForList(
                  """
                  SELECT encode(data, 'escape') FROM pg_logical_slot_get_binary_changes(
                    'outbox', NULL, NULL, 'proto_version', '1', 'publication_names', 'outbox')
                  WHERE get_byte(data, 0) = ascii('I')\
                  """,
                  String.class))
          .singleElement()
          .asString()
          .contains("committed");
    }
  }
}
