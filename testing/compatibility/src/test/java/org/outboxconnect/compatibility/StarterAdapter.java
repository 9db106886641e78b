package org.outboxconnect.compatibility;

import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.spring.EventId;
import org.outboxconnect.spring.InboxEventListener;
import org.outboxconnect.spring.Outbox;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;

/** Loaded once per version of the starter, so it may only use released API. */
public final class StarterAdapter implements Starter {

  private ApplicationContext application;

  @Override
  public Class<?> productClass() {
    return Outbox.class;
  }

  @Override
  public AutoCloseable start(DataSource database, String bootstrapServers) {
    return ListenersAdapter.start(
        database,
        bootstrapServers,
        Map.of(),
        context -> {
          context.register(Service.class);
          application = context;
        });
  }

  @Override
  public UUID publish() {
    Outbox outbox = application.getBean(Outbox.class);
    OutboxEvent event = OutboxEvent.of("order", "starter", "Changed", "{}");
    return application
        .getBean(TransactionTemplate.class)
        .execute(transaction -> outbox.publish(event));
  }

  @Import(ListenersAdapter.AutoConfigurations.class)
  public static class Service {
    private final JdbcTemplate jdbc;

    public Service(DataSource database) {
      jdbc = new JdbcTemplate(database);
    }

    @InboxEventListener(consumer = "starter", topics = TOPIC)
    public void onOrder(byte[] payload, @EventId UUID id) {
      jdbc.update("INSERT INTO effects VALUES (?)", id.toString());
    }
  }
}
