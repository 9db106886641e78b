package org.outboxconnect.quarkus;

import jakarta.enterprise.context.ApplicationScoped;
import jakarta.enterprise.event.Observes;
import jakarta.inject.Inject;
import jakarta.transaction.Transactional;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;

// sample: observer
@ApplicationScoped
class OutboxObserver {

  private static final OutboxWriter OUTBOX =
      OutboxWriter.builder().table("outbox_connect.outbox").build();

  @Inject DataSource dataSource;

  @Transactional(value = Transactional.TxType.MANDATORY, rollbackOn = SQLException.class)
  void write(@Observes ExportedEvent<?, ?> event) throws SQLException {
    try (Connection connection = dataSource.getConnection()) {
      OUTBOX.append(
          connection,
          OutboxEvent.of(
              event.getAggregateType(),
              event.getAggregateId().toString(),
              event.getType(),
              event.getPayload().toString())); // the JSON text of a JsonNode
    }
  }
}
// sample: end
