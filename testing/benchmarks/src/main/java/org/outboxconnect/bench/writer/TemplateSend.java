package org.outboxconnect.bench.writer;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.apache.kafka.common.serialization.StringSerializer;
import org.outboxconnect.client.OutboxEvent;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ClassUtils;

/**
 * Sends with a {@code KafkaTemplate} and the starter. It commits a Spring transaction on its own
 * connection, so the time includes Spring's work, which the plain insert does not have.
 */
final class TemplateSend implements Call, AutoCloseable {
  static final String TOPIC = "orders";

  private final AnnotationConfigApplicationContext context =
      new AnnotationConfigApplicationContext();
  private final ServerSocket silentBroker;
  private final DefaultKafkaProducerFactory<String, String> producers;
  private final KafkaTemplate<String, String> template;
  private final TransactionTemplate transactions;

  TemplateSend(WriterDatabase database) throws SQLException {
    try {
      silentBroker = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Connection connection = database.connect();
    try (Statement statement = connection.createStatement()) {
      statement.execute("SET synchronous_commit = off");
    }
    String servers = "127.0.0.1:" + silentBroker.getLocalPort();
    DataSource source = new SingleConnectionDataSource(connection, true);
    DataSourceTransactionManager manager = new DataSourceTransactionManager(source);
    producers =
        new DefaultKafkaProducerFactory<>(
            Map.of("bootstrap.servers", servers), new StringSerializer(), new StringSerializer());
    template = new KafkaTemplate<>(producers);
    transactions = new TransactionTemplate(manager);
    context
        .getEnvironment()
        .getPropertySources()
        .addFirst(
            new MapPropertySource(
                "benchmark",
                Map.of("outbox.kafka.topics", TOPIC, "spring.kafka.bootstrap-servers", servers)));
    context.registerBean(DataSource.class, () -> source);
    context.registerBean(DataSourceTransactionManager.class, () -> manager);
    context.registerBean(KafkaTemplate.class, () -> template);
    ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
        .filter(
            name -> name.matches("org\\.outboxconnect\\..*\\.(Publish|Producer)AutoConfiguration"))
        .forEach(name -> context.register(ClassUtils.resolveClassName(name, null)));
    context.refresh();
  }

  @Override
  public void write(Connection unused, List<OutboxEvent> events) {
    transactions.executeWithoutResult(status ->
        events.forEach(
            event -> template.send(TOPIC, event.aggregateId(), event.payloadJson()).join()));
  }

  @Override
  public void close() {
    try (silentBroker;
        context) {
      producers.destroy();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
