package org.outboxconnect.compatibility;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.outboxconnect.spring.Idempotent;
import org.springframework.boot.autoconfigure.AutoConfigurationImportSelector;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.core.annotation.AnnotationAttributes;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.transaction.annotation.Transactional;

/** Loaded once per version of the starter since 0.4.0, so it may only use released API. */
public final class ListenersAdapter implements Listeners {

  @Override
  public Class<?> productClass() {
    return Idempotent.class;
  }

  @Override
  public AutoCloseable start(DataSource database, String bootstrapServers) {
    return start(database, bootstrapServers, Map.of(), context -> context.register(Service.class));
  }

  static AutoCloseable start(
      DataSource database,
      String bootstrapServers,
      Map<String, Object> settings,
      Consumer<AnnotationConfigApplicationContext> beans) {
    Map<String, Object> properties = new HashMap<>(settings);
    properties.put("spring.kafka.bootstrap-servers", bootstrapServers);
    properties.put("spring.kafka.consumer.auto-offset-reset", "earliest");
    Thread thread = Thread.currentThread();
    ClassLoader before = thread.getContextClassLoader();
    // Spring finds the starter with it.
    thread.setContextClassLoader(ListenersAdapter.class.getClassLoader());
    try {
      AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
      context
          .getEnvironment()
          .getPropertySources()
          .addFirst(new MapPropertySource("test", properties));
      context.registerBean(DataSource.class, () -> database);
      beans.accept(context);
      context.refresh();
      return context;
    } finally {
      thread.setContextClassLoader(before);
    }
  }

  @Import(AutoConfigurations.class)
  public static class Service {
    private final JdbcTemplate jdbc;

    public Service(DataSource database) {
      jdbc = new JdbcTemplate(database);
    }

    @Idempotent
    @Transactional
    @KafkaListener(topics = ORDERS, groupId = ORDERS)
    public void onOrder(String value) {
      jdbc.update("INSERT INTO effects VALUES (?)", value);
    }

    @Idempotent(id = "#p0", consumer = "billing/eu")
    @Transactional
    @KafkaListener(topics = PAYMENTS, groupId = PAYMENTS)
    public void onPayment(String value) {
      jdbc.update("INSERT INTO effects VALUES (?)", value);
    }
  }

  /** All of the starter's. Most of Boot's would configure other libraries on the class path. */
  static final class AutoConfigurations extends AutoConfigurationImportSelector {
    private static final String WANTED =
        "org\\.outboxconnect\\..*|.*\\.(Aop|DataSourceTransactionManager|Kafka|Transaction)AutoConfiguration";

    @Override
    protected List<String> getCandidateConfigurations(
        AnnotationMetadata metadata, AnnotationAttributes attributes) {
      List<String> names = new ArrayList<>(super.getCandidateConfigurations(metadata, attributes));
      names.removeIf(name -> !name.matches(WANTED));
      return names;
    }

    @Override
    protected AnnotationAttributes getAttributes(AnnotationMetadata metadata) {
      return new AnnotationAttributes();
    }

    @Override
    protected Set<String> getExclusions(
        AnnotationMetadata metadata, AnnotationAttributes attributes) {
      return Set.of();
    }
  }
}
