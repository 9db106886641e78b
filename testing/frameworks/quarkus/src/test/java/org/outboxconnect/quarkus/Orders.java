package org.outboxconnect.quarkus;

import jakarta.enterprise.context.ApplicationScoped;
import jakarta.inject.Inject;
import jakarta.persistence.EntityManager;
import jakarta.transaction.Transactional;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;

// sample: write
@ApplicationScoped
class Orders {

  private static final OutboxWriter OUTBOX =
      OutboxWriter.builder().table("outbox_connect.outbox").build();

  @Inject EntityManager entities;
  @Inject DataSource dataSource;

  @Transactional(rollbackOn = SQLException.class)
  void place(String orderId) throws SQLException {
    entities.persist(new Order(orderId));
    entities.flush(); // outside PostgreSQL, the row lock orders the aggregate's events
    try (Connection connection = dataSource.getConnection()) {
      OUTBOX.append(
          connection, OutboxEvent.of("order", orderId, "OrderPlaced", "{\"total\": 12.5}"));
    }
  }
}
// sample: end
