package org.outboxconnect.spring.it.phases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import jakarta.persistence.EntityManagerFactory;
import java.lang.management.ManagementFactory;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Phaser;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.SerializationException;
import org.assertj.core.api.SoftAssertions;
import org.hibernate.SessionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.spring.Outbox;
import org.outboxconnect.spring.internal.StatementHook;
import org.outboxconnect.spring.it.LatestBootOnly;
import org.outboxconnect.spring.it.Servers;
import org.outboxconnect.spring.it.phases.Phases.Phase;
import org.outboxconnect.testing.RequiredTool;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.RowCallbackHandler;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.requestreply.ReplyingKafkaTemplate;
import org.springframework.kafka.support.TopicPartitionOffset;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Each test runs the same application without the starter, and with its topic listed. */
@Tag("extended")
@ExtendWith(OutputCaptureExtension.class)
class SendsInTransactionsIT {
  private static final List<Sender> POSTGRES = new ArrayList<>();
  private static final List<Sender> MYSQL = new ArrayList<>();

  private enum Ending {
    COMMIT,
    ROLLBACK,
    /** The application catches the failure, and commits. */
    FAILED_SEND
  }

  private record Outcome(boolean hasRow, String exception, boolean hasSent) {}

  private static List<Sender> postgres() {
    while (POSTGRES.size() < 2) {
      Map<String, Object> properties = Servers.newDatabase().properties();
      properties.put("spring.datasource.hikari.auto-commit", false);
      properties.put("outbox.lock-aggregates", true);
      properties.put("outbox.kafka.outside-transaction", "warn");
      POSTGRES.add(new Sender(properties, POSTGRES.size() == 1));
    }
    return POSTGRES;
  }

  private static List<Sender> mysql() throws Exception {
    while (MYSQL.size() < 2) {
      Map<String, Object> properties = Servers.newMySqlDatabase();
      properties.put("outbox.kafka.outside-transaction", "warn");
      MYSQL.add(new Sender(properties, MYSQL.size() == 1));
    }
    return MYSQL;
  }

  @AfterAll
  static void stop() {
    Stream.concat(POSTGRES.stream(), MYSQL.stream()).forEach(Sender::close);
  }

  @Test
  void should_send_in_every_phase_on_postgresql_without_auto_commit() {
    comparePhases(postgres().get(0), postgres().get(1));
  }

  /** Without {@code lock-aggregates}, a send in a JPA transaction waits for the last flush. */
  @Test
  void should_send_in_every_phase_on_postgresql_without_locks() {
    try (Sender with = new Sender(Servers.newDatabase().properties(), true);
        Sender without = new Sender(Servers.newDatabase().properties(), false)) {
      comparePhases(without, with);
    }
  }

  @Test
  @LatestBootOnly
  @RequiredTool("mysqld")
  void should_send_in_every_phase_on_mysql() throws Exception {
    comparePhases(mysql().get(0), mysql().get(1));
  }

  @Test
  @LatestBootOnly
  @RequiredTool("mysqld")
  void should_send_in_every_phase_on_mysql_without_auto_commit() throws Exception {
    try (Sender without = withoutAutoCommit(false);
        Sender with = withoutAutoCommit(true)) {
      comparePhases(without, with);
    }
  }

  private static Sender withoutAutoCommit(boolean hasStarter) throws Exception {
    Map<String, Object> properties = Servers.newMySqlDatabase();
    properties.put("spring.datasource.hikari.auto-commit", false);
    return new Sender(properties, hasStarter);
  }

  private static void comparePhases(Sender without, Sender with) {
    SoftAssertions softly = new SoftAssertions();
    List<String> discarded = new ArrayList<>();
    for (String manager : List.of("jdbc", "jpa")) {
      for (Phase phase : Phase.values()) {
        if (phase.needsHibernate() && manager.equals("jdbc")) {
          continue;
        }
        for (Ending ending : Ending.values()) {
          String name = manager + " " + phase + " " + ending;
          Outcome expected = run(without, manager, phase, ending, name);
          Outcome actual = run(with, manager, phase, ending, name);
          softly.assertThat(expected.hasSent || ending != Ending.COMMIT).as(name).isTrue();
          if (phase.isInTransaction() && ending == Ending.FAILED_SEND) {
            // Past the last check, the connection is closed, and the manager reports that.
            boolean isAborted = phase == Phase.LAST_LISTENER_BEFORE && manager.equals("jdbc");
            softly.assertThat(actual.hasRow).as(name).isFalse();
            softly
                .assertThat(actual.exception)
                .as(name)
                .matches(isAborted ? ".+" : "UnexpectedRollbackException");
          } else {
            softly.assertThat(actual).as(name).isEqualTo(expected);
          }
          if (phase.isInTransaction() && ending == Ending.ROLLBACK) {
            discarded.add(name);
          }
        }
      }
    }
    List<String> expected = without.arrived();
    expected.removeAll(discarded);
    softly.assertThat(with.arrived()).containsExactlyElementsOf(expected);
    softly.assertAll();
  }

  private static Outcome run(Sender app, String manager, Phase phase, Ending ending, String name) {
    List<String> sent = new ArrayList<>();
    app.phases.choose(
        phase,
        () -> {
          if (ending == Ending.FAILED_SEND) {
            assertThatThrownBy(() -> app.send(42)).isInstanceOf(SerializationException.class);
          } else {
            app.send(name);
          }
          sent.add(name);
        });
    Runnable body =
        () -> {
          app.phases.joinSpring();
          if (manager.equals("jpa")) {
            app.phases.joinHibernate(app.entities);
            app.entities.persist(new Note(name, () -> app.phases.reach(Phase.ENTITY_CALLBACK)));
          } else {
            app.jdbc.update("INSERT INTO note VALUES (?)", name);
          }
          app.phases.reach(Phase.BODY);
          if (ending == Ending.ROLLBACK) {
            if (manager.equals("jpa")) {
              app.entities.flush();
            }
            throw new IllegalStateException();
          }
        };
    Throwable thrown = catchThrowable(() -> inTransaction(app, manager, body));
    app.phases.choose(null, null);
    return new Outcome(
        app.hasRow(name), thrown == null ? "" : thrown.getClass().getSimpleName(), !sent.isEmpty());
  }

  @Test
  @LatestBootOnly
  void should_store_a_published_event_when_hibernate_has_committed() {
    Sender app = postgres().get(1);
    Outbox outbox = app.context.getBean(Outbox.class);
    OutboxEvent event = OutboxEvent.of("a", "b", "C", "{}");
    app.phases.choose(Phase.POST_COMMIT_INSERT, () -> outbox.publish(event));

    inTransaction(app, "jpa", () -> app.entities.persist(new Note("published", () -> {})));

    assertThat(app.jdbc.queryForList("SELECT FROM outbox WHERE id = ?", event.id())).hasSize(1);
  }

  @Test
  @LatestBootOnly
  void should_join_a_jdbc_transaction_that_follows_the_commit_of_jpa() {
    for (Sender app : postgres()) {
      TransactionTemplate inner = app.transactions("jdbc");
      inner.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
      app.phases.choose(
          Phase.AFTER_COMMIT,
          () ->
              inner.executeWithoutResult(status -> {
                app.jdbc.update("INSERT INTO note VALUES ('undone')");
                app.send("undone");
                status.setRollbackOnly();
              }));

      inTransaction(app, "jpa", app.phases::joinSpring);

      assertThat(app.hasRow("undone")).isFalse();
      assertThat(app.arrived()).hasSize(app.hasStarter ? 0 : 1);
    }
  }

  @Test
  @LatestBootOnly
  void should_lock_an_aggregate_that_a_rollback_to_a_savepoint_has_released() {
    Sender app = postgres().get(1);
    List<Integer> locks = new ArrayList<>();
    inTransaction(
        app,
        "jdbc",
        () -> {
          for (String propagation : List.of("PROPAGATION_NESTED", "PROPAGATION_REQUIRES_NEW")) {
            TransactionTemplate inner = app.transactions("jdbc");
            inner.setPropagationBehaviorName(propagation);
            inner.executeWithoutResult(status -> {
              app.send("undone");
              locks.add(
                  app.jdbc.queryForObject(
                      "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND mode = 'ExclusiveLock' AND pid = pg_backend_pid()",
                      Integer.class));
              status.setRollbackOnly();
            });
          }
        });

    assertThat(locks).containsExactly(1, 1);
  }

  @Test
  @LatestBootOnly
  void should_name_the_hook_if_hibernate_does_not_report_its_statements() {
    EntityManagerFactory real = postgres().get(1).context.getBean(EntityManagerFactory.class);
    ProxyFactory deaf = new ProxyFactory(real.unwrap(SessionFactory.class).openSession());
    deaf.setProxyTargetClass(true);
    deaf.addAdvice(
        (MethodInterceptor)
            call -> call.getMethod().getName().equals("addEventListeners") ? null : call.proceed());
    Object session = deaf.getProxy();
    Object factory =
        ProxyFactory.getProxy(EntityManagerFactory.class, (MethodInterceptor) call -> session);

    assertThatThrownBy(
            () -> StatementHook.verify(new StaticListableBeanFactory(Map.of("factory", factory))))
        .hasMessageContaining("SessionEventListener");
  }

  /** Spring then skips the rollback, and commits by turning auto-commit on again. */
  @Test
  @LatestBootOnly
  @RequiredTool("mysqld")
  void should_roll_back_when_a_failed_send_ends_in_a_transaction_exception() throws Exception {
    for (Sender app : mysql()) {
      Runnable listener =
          () -> {
            throw new IllegalTransactionStateException(
                "failed", catchThrowable(() -> app.send(42)));
          };
      Runnable body =
          () -> {
            app.jdbc.update("INSERT INTO note VALUES ('skipped')");
            app.context.publishEvent(new Sender.BeforeCommit(listener));
          };

      assertThatThrownBy(() -> inTransaction(app, "jdbc", body)).hasMessage("failed");

      assertThat(app.hasRow("skipped")).isEqualTo(!app.hasStarter);
    }
  }

  /** Spring reports a rollback then, but leaves it to the pool. */
  @Test
  @LatestBootOnly
  void should_not_commit_a_failed_transaction_with_the_notice_of_its_failure() {
    for (Sender app : postgres()) {
      Runnable listener =
          () -> {
            throw new UnexpectedRollbackException("failed");
          };
      Runnable body =
          () -> {
            app.phases.joinSpring();
            app.jdbc.update("INSERT INTO note VALUES ('abandoned')");
            app.send("change");
            app.context.publishEvent(new Sender.BeforeCommit(listener));
          };
      app.phases.choose(Phase.AFTER_COMPLETION, () -> app.send("notice"));

      assertThatThrownBy(() -> inTransaction(app, "jdbc", body)).hasMessage("failed");

      assertThat(app.hasRow("abandoned")).isFalse();
      assertThat(app.arrived()).hasSize(app.hasStarter ? 1 : 2).endsWith("notice");
    }
  }

  @Test
  void should_run_a_listener_for_the_event_of_an_entity_callback_at_the_commit() {
    Sender app = postgres().get(1);
    Runnable listener =
        () -> {
          app.entities.persist(new Note("of the listener", () -> app.send("third")));
          app.send("second");
        };
    Runnable callback =
        () -> {
          app.context.publishEvent(new Sender.BeforeCommit(listener));
          app.context.publishEvent(new Sender.AtOnce(() -> app.send("first")));
        };

    inTransaction(app, "jpa", () -> app.entities.persist(new Note("raises", callback)));

    assertThat(app.arrived()).containsExactly("first", "second", "third");
    assertThat(app.hasRow("of the listener")).isTrue();
  }

  @Test
  @LatestBootOnly
  void should_keep_no_payload_until_the_commit() {
    assertFlatMemory(postgres());
  }

  @Test
  @LatestBootOnly
  @RequiredTool("mysqld")
  void should_keep_no_payload_until_the_commit_on_mysql() throws Exception {
    assertFlatMemory(mysql());
  }

  private static void assertFlatMemory(List<Sender> apps) {
    String value = "x".repeat(250_000);
    for (Sender app : apps) {
      app.transactions("jdbc")
          .executeWithoutResult(status -> {
            long before = liveBytes();
            for (int i = 0; i < 160; i++) {
              app.send(value);
            }
            assertThat(liveBytes() - before).isLessThan(20_000_000);
            status.setRollbackOnly();
          });
      assertThat(app.arrived()).hasSize(app.hasStarter ? 0 : 160);
    }
  }

  private static long liveBytes() {
    ManagementFactory.getMemoryMXBean().gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }

  /** Each event adds a synchronization, and Spring sorts them all for whoever asks for the list. */
  @Test
  @LatestBootOnly
  void should_not_read_all_synchronizations_for_each_send() {
    for (Sender app : postgres()) {
      assertThat(sorts(app, 100)).isPositive().isEqualTo(sorts(app, 10));
      assertThat(app.arrived()).hasSize(110);
    }
  }

  private static int sorts(Sender app, int events) {
    AtomicInteger comparisons = new AtomicInteger();
    inTransaction(
        app,
        "jdbc",
        () -> {
          for (int i = 0; i < events; i++) {
            app.context.publishEvent(new Sender.BeforeCommit(() -> app.send("event")));
          }
          TransactionSynchronizationManager.registerSynchronization(
              new TransactionSynchronization() {
                @Override
                public int getOrder() {
                  comparisons.incrementAndGet();
                  return LOWEST_PRECEDENCE;
                }
              });
        });
    return comparisons.get();
  }

  @Test
  @LatestBootOnly
  void should_not_wait_for_the_aggregate_lock_of_a_suspended_transaction(CapturedOutput log) {
    for (Sender app : postgres()) {
      TransactionTemplate inner = app.transactions("jpa");
      inner.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
      TransactionTemplate none = app.transactions("jpa");
      none.setPropagationBehavior(TransactionDefinition.PROPAGATION_NOT_SUPPORTED);

      inTransaction(
          app,
          "jpa",
          () -> {
            app.send("outer");
            inner.executeWithoutResult(status -> {
              app.jdbc.execute("SET LOCAL lock_timeout = '5s'"); // instead of hanging
              app.send("inner");
            });
            none.executeWithoutResult(status -> app.send("none"));
            CompletableFuture.runAsync(() -> app.send("thread"), task -> new Thread(task).start())
                .orTimeout(60, TimeUnit.SECONDS)
                .join();
          });

      assertThat(app.arrived()).containsExactlyInAnyOrder("outer", "inner", "none", "thread");
    }
    assertThat(log.getAll()).contains("this record can arrive before those");
  }

  @Test
  @LatestBootOnly
  void should_limit_the_wait_for_a_lock_while_a_suspended_transaction_holds_another() {
    Sender app = postgres().get(1);
    Outbox outbox = app.context.getBean(Outbox.class);
    OutboxWriter writer = app.context.getBean(OutboxWriter.class);
    Function<String, OutboxEvent> event = id -> OutboxEvent.of("a", id, "C", "{}");
    TransactionTemplate inner = app.transactions("jdbc");
    inner.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
    Runnable innerBody =
        () -> {
          app.jdbc.execute("SET LOCAL statement_timeout = '60s'"); // instead of hanging
          outbox.publishAll(List.of(event.apply("outer"), event.apply("free")));
          assertThat(app.jdbc.queryForObject("SHOW lock_timeout", String.class)).isEqualTo("0");
          app.jdbc.execute("SET LOCAL deadlock_timeout = '20ms'");
          outbox.publish(event.apply("foreign"));
        };
    Runnable outerBody =
        () -> {
          outbox.publish(event.apply("outer"));
          // The starter does not know of this lock, as if another instance held it.
          app.jdbc.execute((Connection connection) -> {
            writer.append(connection, event.apply("foreign"));
            return null;
          });
          inner.executeWithoutResult(status -> innerBody.run());
        };

    assertThatThrownBy(() -> inTransaction(app, "jdbc", outerBody))
        .isInstanceOf(ConcurrencyFailureException.class)
        .hasMessageContaining("suspended transaction");
  }

  @Test
  @LatestBootOnly
  void should_get_the_reply_to_a_request_inside_the_transaction(CapturedOutput log) {
    for (Sender app : postgres()) {
      String replies = "replies" + app.topic;
      Servers.broker().createTopic(replies, 1);
      var server = container(app, app.topic);
      server.setupMessageListener(
          (MessageListener<Object, String>)
              request -> {
                if (request.value().equals("ping")) {
                  app.template
                      .send(new ProducerRecord<>(replies, 0, "key", "pong", request.headers()))
                      .join();
                }
              });
      var client =
          new ReplyingKafkaTemplate<>(app.template.getProducerFactory(), container(app, replies));
      server.start();
      client.start();
      try {
        var request = new ProducerRecord<Object, Object>(app.topic, "key", "ping");
        String reply =
            app.transactions("jpa")
                .execute(status -> {
                  app.send("uncommitted");
                  return client.sendAndReceive(request, Duration.ofSeconds(45)).join().value();
                });

        assertThat(reply).isEqualTo("pong");
        assertThat(app.arrived()).containsExactlyInAnyOrder("uncommitted", "ping");
      } finally {
        client.stop();
        client.destroy();
        server.stop();
      }
    }
    assertThat(log.getAll()).contains("as a request, whose reply cannot wait for a commit");
  }

  private static KafkaMessageListenerContainer<Object, String> container(Sender app, String topic) {
    var properties = new ContainerProperties(new TopicPartitionOffset(topic, 0, 0L));
    properties.setAckMode(ContainerProperties.AckMode.MANUAL);
    return new KafkaMessageListenerContainer<>(app.consumers, properties);
  }

  @Test
  @LatestBootOnly
  @RequiredTool("mysqld")
  void should_send_on_a_connection_that_streams() throws Exception {
    for (Sender app : mysql()) {
      JdbcTemplate streaming = new JdbcTemplate(app.jdbc.getDataSource());
      streaming.setFetchSize(Integer.MIN_VALUE);
      Runnable export =
          () ->
              streaming.query(
                  "SELECT 'a' UNION SELECT 'b'",
                  (RowCallbackHandler) row -> app.send(row.getString(1)));
      TransactionTemplate supports = app.transactions("jdbc");
      supports.setPropagationBehavior(TransactionDefinition.PROPAGATION_SUPPORTS);

      supports.executeWithoutResult(status -> export.run());
      assertThat(app.arrived()).containsExactly("a", "b");

      inTransaction(app, "jdbc", export);
      assertThat(app.arrived()).containsExactly("a", "b");
    }
  }

  @Test
  @LatestBootOnly
  void should_fail_at_once_when_the_senders_hold_all_connections() {
    for (Sender app : postgres()) {
      TransactionTemplate readOnly = app.transactions("jpa");
      readOnly.setReadOnly(true);
      Phaser both = new Phaser(2);
      Runnable reader =
          () ->
              readOnly.executeWithoutResult(status -> {
                both.arriveAndAwaitAdvance();
                app.send("read");
              });

      var other =
          CompletableFuture.supplyAsync(
              () -> catchThrowable(reader::run), task -> new Thread(task).start());
      List<Throwable> failures =
          Stream.of(catchThrowable(reader::run), other.join()).filter(Objects::nonNull).toList();

      assertThat(failures)
          .hasSize(app.hasStarter ? 1 : 0)
          .allSatisfy(e -> assertThat(e).hasStackTraceContaining("all 2 connections belong to"));
      assertThat(app.arrived()).hasSize(2 - failures.size());
    }
  }

  private static void inTransaction(Sender app, String manager, Runnable body) {
    app.transactions(manager).executeWithoutResult(status -> body.run());
  }
}
