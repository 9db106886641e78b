package org.outboxconnect.compatibility;

import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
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
  public AutoCloseable start(
      DataSource database, String bootstrapServers, Map<String, Object> settings) {
    return ListenersAdapter.start(
        database,
        bootstrapServers,
        settings,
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

  /** Calls what the health indicator calls, because Actuator is not on the class path. */
  @Override
  public String health() throws ReflectiveOperationException {
    Class<?> type = Class.forName("org.outboxconnect.spring.internal.operations.HealthCheck");
    Constructor<?> constructor = type.getDeclaredConstructors()[0];
    Method check = type.getDeclaredMethod("check");
    constructor.setAccessible(true);
    check.setAccessible(true);
    Object properties = application.getBean(constructor.getParameterTypes()[1]);
    DataSource database = application.getBean(DataSource.class);
    return check.invoke(constructor.newInstance(database, properties, application)).toString();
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
