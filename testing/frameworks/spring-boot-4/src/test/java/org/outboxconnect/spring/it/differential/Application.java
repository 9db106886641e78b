package org.outboxconnect.spring.it.differential;

import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import jakarta.persistence.EntityManagerFactory;
import java.lang.reflect.InvocationTargetException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.consumer.DeadLetterNotice;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.spring.Outbox;
import org.outboxconnect.spring.it.Servers;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.EventListener;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.kafka.KafkaException;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.orm.jpa.SharedEntityManagerCreator;

/** The scenarios' application, with or without the starter, on two shards. */
final class Application implements AutoCloseable {

  enum Access {
    JDBC,
    JPA
  }

  enum Pool {
    /** Two connections. */
    SMALL,
    /** A lazy proxy over a router. */
    LAZY_ROUTING,
    /** Hibernate takes its connection at the first statement. */
    DELAYED
  }

  enum Mode {
    IDLE,
    PUBLISHING,
    /** Through a KafkaTemplate. */
    SENDING,
    LISTENER
  }

  record Shard(String url, String user, String password) {
    DataSource dataSource() {
      return new DriverManagerDataSource(url, user, password);
    }
  }

  record Setup(Access access, Pool pool, List<Shard> shards) {
    boolean isPostgres() {
      return shards.get(0).url.startsWith("jdbc:postgresql");
    }
  }

  /**
   * @param rows of both shards, those of the second with the prefix {@code b:}
   * @param exception its simple name, or empty
   */
  record Outcome(
      List<String> rows, String exception, List<Object> seen, int borrowedAtEntry, int borrowed) {}

  private static Application starting;

  private final Setup setup;
  private final String consumer = "c" + UUID.randomUUID();
  private final List<HikariDataSource> pools = new ArrayList<>();
  private final List<SingleConnectionDataSource> direct;
  private final Map<UUID, Throwable> deadLetters = new ConcurrentHashMap<>();
  private final ConfigurableApplicationContext context;
  private final KafkaProducer<String, String> producer;

  @Import({Scenarios.class, Scenarios.Service.class})
  static class Beans {
    private final Application owner = starting;

    @Bean
    DataSource dataSource() {
      return owner.dataSource();
    }

    @Bean
    Probe probe(DataSource source, ObjectProvider<EntityManagerFactory> jpa) {
      return new Probe(
          source,
          jpa.stream()
              .map(SharedEntityManagerCreator::createSharedEntityManager)
              .findAny()
              .orElse(null),
          owner.direct.get(0),
          owner.setup.isPostgres());
    }

    @Bean
    KafkaTemplate<String, String> template() {
      return new KafkaTemplate<>(
          new DefaultKafkaProducerFactory<>(
              Map.of("bootstrap.servers", Servers.broker().bootstrapServers()),
              new StringSerializer(),
              new StringSerializer()));
    }

    @Bean
    @ConditionalOnProperty("test.allows-topic")
    SmartInitializingSingleton allowTopic() {
      return () ->
          owner.direct.forEach(
              shard -> new JdbcTemplate(shard).execute("SELECT outbox_allow_topics('{entries}')"));
    }

    @EventListener
    void on(DeadLetterNotice notice) {
      owner.deadLetters.put(notice.message().id(), notice.failure());
    }
  }

  Application(Setup setup, boolean hasStarter) {
    this.setup = setup;
    this.direct =
        setup.shards.stream()
            .map(shard ->
                new SingleConnectionDataSource(shard.url, shard.user, shard.password, true))
            .toList();
    List<String> excluded = new ArrayList<>();
    for (String name : ImportCandidates.load(AutoConfiguration.class, null)) {
      if ((!hasStarter && name.startsWith("org.outboxconnect"))
          || name.matches("(?i).*(r2dbc|actuate|micrometer|kafka).*")
          || (setup.access == Access.JDBC && name.contains("Jpa"))) {
        excluded.add(name);
      }
    }
    Map<String, Object> properties = new HashMap<>();
    properties.put("spring.autoconfigure.exclude", String.join(",", excluded));
    properties.put(
        "spring.jpa.properties.hibernate.connection.provider_disables_autocommit",
        setup.pool == Pool.DELAYED);
    properties.put("test.consumer", consumer);
    properties.put("test.allows-topic", hasStarter && setup.isPostgres());
    properties.put("spring.kafka.bootstrap-servers", Servers.broker().bootstrapServers());
    properties.put("spring.kafka.consumer.fetch-max-wait", "20ms");
    properties.put("outbox.kafka.topics", "entries");
    properties.put("outbox.mode", "retained");
    properties.put("outbox.housekeeping.enabled", false);
    properties.put("outbox.listener.attempts", 1);
    if (hasStarter) {
      Servers.broker().createTopic(consumer, 1);
    }
    starting = this;
    context = Servers.start(Beans.class, properties);
    context.getBean(Probe.class).jdbc.execute("SELECT 1"); // a lazy proxy reads its defaults once
    producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", Servers.broker().bootstrapServers()),
            new StringSerializer(),
            new StringSerializer());
  }

  private DataSource dataSource() {
    if (setup.pool != Pool.LAZY_ROUTING) {
      return pool(setup.shards.get(0));
    }
    AbstractRoutingDataSource router =
        new AbstractRoutingDataSource() {
          @Override
          protected Object determineCurrentLookupKey() {
            return Probe.SHARD.get();
          }
        };
    router.setDefaultTargetDataSource(pool(setup.shards.get(0)));
    router.setTargetDataSources(Map.of("b", pool(setup.shards.get(1))));
    router.afterPropertiesSet();
    return new LazyConnectionDataSourceProxy(router);
  }

  private DataSource pool(Shard shard) {
    HikariDataSource pool = new HikariDataSource();
    pool.setDataSource(shard.dataSource());
    pool.setMaximumPoolSize(2);
    pool.setAutoCommit(setup.pool != Pool.DELAYED);
    pools.add(pool);
    return new DelegatingDataSource(pool) {
      @Override
      public Connection getConnection() throws SQLException {
        Probe.BORROWED.set(Probe.BORROWED.get() + 1);
        return super.getConnection();
      }
    };
  }

  Scenarios scenarios() {
    return context.getBean(Scenarios.class);
  }

  Outcome run(String scenario, Mode mode) throws Exception {
    Probe probe = context.getBean(Probe.class);
    direct.forEach(shard -> new JdbcTemplate(shard).update("DELETE FROM entry"));
    probe.seen.clear();
    probe.isListener = mode == Mode.LISTENER;
    probe.publish =
        switch (mode) {
          case PUBLISHING ->
              () ->
                  context.getBean(Outbox.class).publish(OutboxEvent.of("entry", "a", "Done", "{}"));
          case SENDING -> this::sendAndWait;
          default -> () -> {};
        };
    Probe.BORROWED.set(0);
    Throwable thrown = mode == Mode.LISTENER ? deliver(scenario, probe.rival) : call(scenario);
    List<String> rows = new ArrayList<>(query(0, "SELECT name FROM entry ORDER BY 1"));
    query(1, "SELECT name FROM entry ORDER BY 1").forEach(name -> rows.add("b:" + name));
    return new Outcome(
        rows,
        thrown == null ? "" : thrown.getClass().getSimpleName(),
        List.copyOf(probe.seen),
        probe.borrowedAtEntry,
        mode == Mode.LISTENER ? probe.borrowedAtExit : Probe.BORROWED.get());
  }

  @SuppressWarnings("unchecked")
  private void sendAndWait() {
    try {
      context.getBean(KafkaTemplate.class).send("entries", "a", "{}").join();
    } catch (KafkaException e) { // the template wraps every failure
      throw (RuntimeException) e.getCause().getCause();
    }
  }

  private Throwable call(String scenario) throws Exception {
    try {
      Scenarios.class.getMethod(scenario, InboxMessage.class).invoke(scenarios(), (Object) null);
      return null;
    } catch (InvocationTargetException e) {
      return e.getCause();
    }
  }

  /** Returns the failure of its dead letter, if there is one. */
  private Throwable deliver(String scenario, JdbcTemplate jdbc) throws Exception {
    UUID id = UUID.randomUUID();
    long offset = send(id, scenario);
    // The consumer has reported one record before it advances past the next.
    send(UUID.randomUUID(), "unhandled");
    await()
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(10))
        .atMost(Duration.ofSeconds(60))
        .until(() ->
            jdbc.queryForList(
                    "SELECT finished_to FROM inbox_progress WHERE consumer = ?",
                    Long.class,
                    consumer)
                .equals(List.of(offset + 2)));
    return deadLetters.get(id);
  }

  private long send(UUID id, String type) throws Exception {
    var record = new ProducerRecord<>(consumer, id.toString(), "{}");
    record.headers().add("id", id.toString().getBytes(StandardCharsets.UTF_8));
    record.headers().add("eventType", type.getBytes(StandardCharsets.UTF_8));
    return producer.send(record).get().offset();
  }

  /** Removes the events, and returns the prefix of each one's shard. */
  List<String> takeEvents() {
    List<String> events = new ArrayList<>();
    for (int shard = 0; shard < direct.size(); shard++) {
      for (int left = new JdbcTemplate(direct.get(shard)).update("DELETE FROM outbox");
          left > 0;
          left--) {
        events.add(shard == 0 ? "" : "b:");
      }
    }
    return events;
  }

  private List<String> query(int shard, String sql) {
    return new JdbcTemplate(direct.get(shard)).queryForList(sql, String.class);
  }

  @Override
  public void close() {
    producer.close();
    context.close();
    pools.forEach(HikariDataSource::close);
    direct.forEach(SingleConnectionDataSource::destroy);
  }
}
