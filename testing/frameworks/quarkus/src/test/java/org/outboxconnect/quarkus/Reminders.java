package org.outboxconnect.quarkus;

import static java.nio.charset.StandardCharsets.UTF_8;

import jakarta.enterprise.context.ApplicationScoped;
import jakarta.inject.Inject;
import jakarta.persistence.EntityManager;
import jakarta.transaction.Transactional;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;
import javax.sql.DataSource;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.eclipse.microprofile.reactive.messaging.Incoming;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.InboxOutcome;

// sample: consume
@ApplicationScoped
class Reminders {

  private static final Inbox INBOX = Inbox.forConsumer("reminders").inSchema("outbox_connect");

  @Inject EntityManager entities;
  @Inject DataSource dataSource;

  @Incoming("invoices")
  @Transactional(rollbackOn = SQLException.class)
  void on(ConsumerRecord<String, String> event) throws SQLException {
    UUID id = UUID.fromString(new String(event.headers().lastHeader("eventId").value(), UTF_8));
    try (Connection connection = dataSource.getConnection()) {
      if (INBOX.record(connection, id) == InboxOutcome.FIRST_TIME) {
        entities.persist(new Reminder(event.key()));
      }
    }
  }
}
// sample: end
