package org.outboxconnect.spring.it.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import javax.sql.DataSource;
import org.hibernate.Session;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.outboxconnect.client.DuplicateEventException;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.spring.Outbox;
import org.outboxconnect.spring.it.LatestBootOnly;
import org.outboxconnect.spring.it.Servers;
import org.outboxconnect.stack.sql.SqlDatabaseServer;
import org.outboxconnect.stack.sql.SqlProduct;
import org.outboxconnect.test.OutboxRecorder;
import org.outboxconnect.testing.RequiredTool;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.support.TransactionTemplate;

/** A JPA application with the starter's defaults, on databases other than PostgreSQL. */
@Tag("extended")
@Timeout(300)
class OtherDatabasesIT {

  @AutoClose("shutdownNow")
  private final ExecutorService rivals = Executors.newCachedThreadPool();

  @AutoClose private SqlDatabaseServer mariadb;
  private ConfigurableApplicationContext app;
  private JdbcTemplate jdbc;
  private TransactionTemplate transactions;
  private EntityManager entities;
  private Outbox outbox;

  @Configuration(proxyBeanMethods = false)
  static class App {
    @Bean
    static BeanPostProcessor lazyConnections() {
      return new BeanPostProcessor() {
        @Override
        public Object postProcessAfterInitialization(Object bean, String name) {
          return bean instanceof HikariDataSource pool && pool.getJdbcUrl().startsWith("jdbc:mysql")
              ? new LazyConnectionDataSourceProxy(pool)
              : bean;
        }
      };
    }
  }

  @AfterEach
  void stopApplication() {
    app.close();
  }

  private void start(String url, Map<String, Object> more) {
    Map<String, Object> properties = new HashMap<>(more);
    properties.put("spring.datasource.url", url);
    properties.put("spring.datasource.username", SqlDatabaseServer.USER);
    properties.put("spring.datasource.password", SqlDatabaseServer.PASSWORD);
    properties.put("spring.jpa.hibernate.ddl-auto", "create");
    app = Servers.start(App.class, properties);
    jdbc = app.getBean(JdbcTemplate.class);
    transactions = app.getBean(TransactionTemplate.class);
    entities =
        SharedEntityManagerCreator.createSharedEntityManager(
            app.getBean(EntityManagerFactory.class));
    outbox = app.getBean(Outbox.class);
    jdbc.execute("INSERT INTO account (id, balance) VALUES (1, 0), (2, 0)");
  }

  @Test
  void should_publish_record_relay_and_roll_back_on_h2() throws Exception {
    start(
        "jdbc:h2:mem:" + UUID.randomUUID(),
        Map.of(
            "outbox.relay.enabled",
            true,
            "spring.kafka.bootstrap-servers",
            Servers.broker().bootstrapServers(),
            "spring.main.lazy-initialization",
            true));
    try (OutboxRecorder recorder = OutboxRecorder.start(app.getBean(DataSource.class))) {
      requireRollbackAfterFailedAppend();
      assertThat(recorder.single("Opened").payload()).isEqualTo("{\"a\":1}");
    }
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() ->
            jdbc.queryForList("SELECT id FROM outbox WHERE published_at IS NOT NULL").size() == 1);
    assertThat(Servers.health(app))
        .startsWith("UP")
        .contains("maxEventAgeSeconds=0", "relayBuckets=64")
        .doesNotContainIgnoringCase("problem");
  }

  @Test
  @RequiredTool("mysqld")
  @LatestBootOnly
  void should_not_commit_after_a_caught_failure_on_mysql_behind_a_lazy_proxy() throws Exception {
    requireRollbacks(Servers.mysql());
  }

  @Test
  @RequiredTool("mariadbd")
  void should_not_commit_after_a_caught_failure_on_mariadb() throws Exception {
    mariadb = SqlDatabaseServer.start(SqlProduct.MARIADB);
    requireRollbacks(mariadb);

    assertThatThrownBy(() ->
            transactions.executeWithoutResult(status -> {
              // As after a deadlock, in statements that the starter does not see.
              entities
                  .unwrap(Session.class)
                  .doWork(connection -> {
                    try (Statement update = connection.createStatement()) {
                      update.execute("UPDATE account SET balance = 3");
                    }
                    connection.rollback();
                  });
              outbox.publish(OutboxEvent.of("account", "1", "Credited", "{}"));
            }))
        .isInstanceOf(UnexpectedRollbackException.class);
  }

  private void requireRollbacks(SqlDatabaseServer server) throws Exception {
    server.createDatabase("bank");
    start(server.jdbcUrl("bank"), Map.of());
    requireRollbackAfterFailedAppend();

    try (Connection rival = server.connect("bank");
        Statement statement = rival.createStatement()) {
      statement.execute("CREATE TABLE ballast (n INT)");
      rival.setAutoCommit(false);
      statement.execute(
          "INSERT INTO ballast VALUES (0)"
              + ", (0)".repeat(200)); // the server rolls back the smaller transaction
      statement.execute("UPDATE account SET balance = 2 WHERE id = 2");
      assertThatThrownBy(() ->
              transactions.executeWithoutResult(status -> {
                // JPA's statement comes first, so that it has to set the mark.
                entities
                    .createNativeQuery("UPDATE account SET balance = 1 WHERE id = 1")
                    .executeUpdate();
                CompletableFuture<Throwable> blocked =
                    CompletableFuture.supplyAsync(
                        () ->
                            catchThrowable(() ->
                                statement.execute("UPDATE account SET balance = 2 WHERE id = 1")),
                        rivals);
                assertThatThrownBy(() -> jdbc.update("UPDATE account SET balance = 1 WHERE id = 2"))
                    .hasMessageContaining("Deadlock");
                assertThat(blocked.join()).isNull();
                outbox.publish(OutboxEvent.of("account", "1", "Credited", "{}"));
              }))
          .isInstanceOf(UnexpectedRollbackException.class)
          .hasMessageContaining("deadlock");
    }
    assertThat(jdbc.queryForList("SELECT event_type FROM outbox", String.class))
        .containsExactly("Opened");
  }

  /** JPA writes the second change only at the commit, after the writer's own rollback. */
  private void requireRollbackAfterFailedAppend() {
    OutboxEvent event = OutboxEvent.of("account", "1", "Opened", "{\"a\":1}");
    transactions.executeWithoutResult(status -> outbox.publish(event));

    assertThatThrownBy(() ->
            transactions.executeWithoutResult(status -> {
              entities.find(Account.class, 1).balance = 5;
              outbox.publish(event);
              assertThatThrownBy(() -> jdbc.execute("SAVEPOINT writes_the_event"))
                  .isInstanceOf(DuplicateEventException.class);
              entities.find(Account.class, 2).balance = 5;
            }))
        .isInstanceOf(DuplicateEventException.class);
    assertThatThrownBy(() ->
            transactions.executeWithoutResult(status -> {
              entities.find(Account.class, 1).balance = 5;
              outbox.publish(event);
            }))
        .isInstanceOf(DuplicateEventException.class);
    assertThat(jdbc.queryForList("SELECT balance FROM account", Integer.class)).containsOnly(0);
  }
}
