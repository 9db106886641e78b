package org.outboxconnect.spring.it.sends;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.sql.Connection;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.client.UnusableConnectionException;
import org.outboxconnect.spring.AggregateEvent;
import org.outboxconnect.spring.AggregateId;
import org.outboxconnect.spring.Outbox;
import org.outboxconnect.spring.it.Servers;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.EventListener;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.core.task.SyncTaskExecutor;
import org.springframework.core.task.TaskExecutor;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * What default settings do with an event that is written after the commit, or on another thread.
 */
@Tag("extended")
@ExtendWith(OutputCaptureExtension.class)
class SeparateWritesIT {
  private static final String TOPIC = "order.events";
  private static ConfigurableApplicationContext app;
  private static Service service;
  private static JdbcTemplate jdbc;
  private static PlatformTransactionManager jdbcManager;
  private double countAtStart;

  @AggregateEvent(aggregate = "order")
  record OrderPlaced(@AggregateId String id) {}

  record Committed(Runnable work) {}

  record CommittedElsewhere(Runnable work) {}

  record CommittedReadOnly(Runnable work) {}

  record Elsewhere(Runnable work) {}

  record BeforeCommit(Runnable work) {}

  @EnableAsync
  @Import(Service.class)
  static class Application {
    @Bean
    TaskExecutor taskExecutor() {
      return new SimpleAsyncTaskExecutor();
    }

    @Bean
    TaskExecutor sameThread() {
      return new SyncTaskExecutor();
    }
  }

  static class Service {
    @Async
    @EventListener
    public void on(Elsewhere event) {
      event.work.run();
    }

    @TransactionalEventListener(phase = TransactionPhase.BEFORE_COMMIT)
    public void on(BeforeCommit event) {
      event.work.run();
    }

    @TransactionalEventListener
    public void on(Committed event) {
      event.work.run();
    }

    @Async
    @TransactionalEventListener
    public void on(CommittedElsewhere event) {
      event.work.run();
    }

    @TransactionalEventListener
    @Transactional(propagation = Propagation.REQUIRES_NEW, readOnly = true)
    public void on(CommittedReadOnly event) {
      event.work.run();
    }

    @Async
    public CompletableFuture<Void> async(Runnable work) {
      work.run();
      return CompletableFuture.completedFuture(null);
    }

    @Async
    @Transactional
    public CompletableFuture<Void> asyncInTransaction(Runnable work) {
      work.run();
      return CompletableFuture.completedFuture(null);
    }

    @Async("sameThread")
    public void onSameThread(Runnable work) {
      work.run();
    }
  }

  @BeforeAll
  static void start() {
    Servers.Database database = Servers.newDatabase();
    Map<String, Object> properties = database.properties();
    properties.put("spring.kafka.bootstrap-servers", Servers.broker().bootstrapServers());
    properties.put("outbox.kafka.topics", TOPIC);
    properties.put("outbox.relay.enabled", true);
    properties.put("logging.level.org.apache.kafka", "off");
    app = Servers.start(Application.class, properties);
    service = app.getBean(Service.class);
    jdbc = new JdbcTemplate(database.dataSource());
    jdbc.execute(
        """
        CREATE FUNCTION disturb() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
          IF NEW.aggregate_id = 'refused' THEN RAISE 'refused'; END IF;
          IF NEW.aggregate_id = 'slow' THEN PERFORM pg_advisory_xact_lock(77); END IF;
          RETURN NEW;
        END $$;
        CREATE TRIGGER disturb BEFORE INSERT ON outbox FOR EACH ROW EXECUTE FUNCTION disturb()
        """);
    jdbcManager =
        (PlatformTransactionManager)
            app.getBeanFactory()
                .initializeBean(new JdbcTransactionManager(app.getBean(DataSource.class)), "jdbc");
  }

  @AfterAll
  static void stop() {
    app.close();
  }

  @BeforeEach
  void clear() {
    jdbc.execute("DELETE FROM outbox");
    countAtStart += counted();
  }

  @ParameterizedTest
  @CsvSource({
    "jpa, send",
    "jpa, publish",
    "jpa, publishEvent",
    "jpa, append",
    "jdbc, publish",
    "jdbc, append"
  })
  void should_store_and_count_the_events_of_a_default_listener(String manager, String way) {
    TransactionTemplate transactions = transactions(manager);

    for (int order = 0; order < 10; order++) {
      transactions.executeWithoutResult(_ -> app.publishEvent(new Committed(() -> write(way))));
    }

    assertThat(stored()).isEqualTo(10);
    assertThat(counted()).isEqualTo(10);
  }

  @Test
  void should_store_and_count_the_events_of_an_asynchronous_or_read_only_listener(
      CapturedOutput log) {
    List<OrderPlaced> two = IntStream.range(0, 2).mapToObj(n -> new OrderPlaced("o" + n)).toList();
    Runnable publish = () -> app.getBean(Outbox.class).publishAll(two);

    transactions()
        .executeWithoutResult(_ -> {
          app.publishEvent(new CommittedElsewhere(publish));
          app.publishEvent(new CommittedReadOnly(publish));
        });

    await().untilAsserted(() -> assertThat(stored()).isEqualTo(4));
    assertThat(counted()).isEqualTo(4);
    assertThat(log).contains("sends to topic [order.events]", "BEFORE_COMMIT");
  }

  @Test
  void should_name_each_call_site_of_publish(CapturedOutput log) {
    Outbox outbox = app.getBean(Outbox.class);

    transactions()
        .executeWithoutResult(_ -> {
          app.publishEvent(new CommittedReadOnly(() -> outbox.publish(new OrderPlaced("first"))));
          app.publishEvent(new CommittedReadOnly(() -> outbox.publish(new OrderPlaced("second"))));
        });

    assertThat(log.getAll().lines().filter(line -> line.contains("sends to topic")))
        .hasSize(2)
        .allMatch(line -> line.contains("should_name_each_call_site_of_publish"));
  }

  @Test
  @SuppressWarnings("unchecked")
  void should_name_the_thread_when_a_transaction_calls_an_async_sender(CapturedOutput log) {
    transactions()
        .executeWithoutResult(_ ->
            service
                .async(() -> app.getBean(KafkaTemplate.class).send(TOPIC, "value").join())
                .join());

    assertThat(counted()).isOne();
    assertThat(log).contains("on another thread", "into the caller's transaction");
  }

  @ParameterizedTest
  @CsvSource({"send", "publish"})
  void should_still_report_an_async_sender_that_has_its_own_transaction(
      String way, CapturedOutput log) {
    transactions()
        .executeWithoutResult(sale -> {
          service.asyncInTransaction(() -> write(way)).join();
          sale.setRollbackOnly();
        });

    assertThat(counted()).isOne();
    assertThat(log).contains("on another thread", "into the caller's transaction");
  }

  @ParameterizedTest
  @CsvSource({"jpa", "jdbc"})
  void should_store_the_events_of_an_async_event_listener(String manager) {
    for (int order = 0; order < 10; order++) {
      transactions(manager)
          .executeWithoutResult(_ -> app.publishEvent(new Elsewhere(() -> write("publish"))));
    }

    await().untilAsserted(() -> assertThat(stored()).isEqualTo(10));
    assertThat(counted()).isEqualTo(10);
  }

  @ParameterizedTest
  @CsvSource({"true, true", "true, false", "false, true", "false, false"})
  void should_store_the_event_of_an_async_method_only_if_its_caller_commits(
      boolean commits, boolean publishesFirst) {
    CompletableFuture<Void> turn = new CompletableFuture<>();
    Runnable work =
        () -> {
          turn.join();
          write("publish");
        };

    CompletableFuture<Void> call =
        transactions()
            .execute(status -> {
              CompletableFuture<Void> running = service.async(work);
              if (publishesFirst) {
                turn.complete(null);
                running.join();
                assertThat(stored()).isZero();
              }
              if (!commits) {
                status.setRollbackOnly();
              }
              return running;
            });
    turn.complete(null);
    call.join();

    assertThat(stored()).isEqualTo(commits ? 1 : 0);
  }

  @Test
  void should_discard_only_the_async_events_of_a_nested_transaction_that_rolls_back() {
    TransactionTemplate nested = transactions("jdbc");
    nested.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);
    CompletableFuture<Void> rolledBack = new CompletableFuture<>();
    CompletableFuture<Void> committed = new CompletableFuture<>();
    List<CompletableFuture<Void>> calls = new ArrayList<>();

    transactions("jdbc")
        .executeWithoutResult(_ -> {
          calls.add(publishAfter(rolledBack, "outer"));
          nested.executeWithoutResult(_ -> service.async(() -> publish("released")).join());
          nested.executeWithoutResult(status -> {
            nested.executeWithoutResult(_ -> service.async(() -> publish("inner")).join());
            calls.add(publishAfter(rolledBack, "after the rollback"));
            calls.add(publishAfter(committed, "after the commit"));
            status.setRollbackOnly();
          });
          rolledBack.complete(null);
          calls.get(1).join();
          service.async(() -> publish("later")).join();
        });
    committed.complete(null);
    calls.forEach(CompletableFuture::join);

    assertThat(storedIds()).containsExactlyInAnyOrder("outer", "released", "later");
  }

  @Test
  void should_not_let_an_async_event_overtake_one_that_is_written_after_the_commit() {
    CompletableFuture<Void> turn = new CompletableFuture<>();
    CompletableFuture<Void> offered = new CompletableFuture<>();
    String waiting = "SELECT FROM pg_locks WHERE objid = 77 AND NOT granted";
    Runnable publishBoth =
        () -> {
          publish("slow");
          offered.complete(null);
          await().until(() -> !jdbc.queryForList(waiting).isEmpty());
          publish("second");
          assertThat(storedIds()).isEmpty();
        };
    Runnable work =
        () -> {
          turn.join();
          jdbc.execute((Connection holder) -> {
            try (Statement lock = holder.createStatement()) {
              lock.execute("SELECT pg_advisory_lock(77)");
              try {
                publishBoth.run();
              } finally {
                lock.execute("SELECT pg_advisory_unlock(77)");
              }
            }
            return null;
          });
        };

    commitAround(work, turn, offered).join();

    assertThat(storedIds()).containsExactlyInAnyOrder("slow", "second");
  }

  @Test
  void should_store_the_other_async_events_when_one_fails_after_the_commit(CapturedOutput log) {
    CompletableFuture<Void> turn = new CompletableFuture<>();
    CompletableFuture<Void> offered = new CompletableFuture<>();
    Runnable work =
        () -> {
          turn.join();
          publish("refused");
          publish("second");
          offered.complete(null);
        };

    commitAround(work, turn, offered).join();

    assertThat(storedIds()).containsExactly("second");
    assertThat(log).contains("could not be stored");
  }

  /** Gives an async method its turn after the commit, and before the transaction's completion. */
  private static CompletableFuture<Void> commitAround(
      Runnable work, CompletableFuture<Void> turn, CompletableFuture<Void> offered) {
    return transactions()
        .execute(_ -> {
          TransactionSynchronizationManager.registerSynchronization(
              new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                  turn.complete(null);
                  await().until(offered::isDone);
                }
              });
          return service.async(work);
        });
  }

  private static CompletableFuture<Void> publishAfter(CompletableFuture<Void> turn, String id) {
    return service.async(() -> {
      turn.join();
      publish(id);
    });
  }

  private static void publish(String id) {
    app.getBean(Outbox.class).publish(new OrderPlaced(id));
  }

  private static List<String> storedIds() {
    return jdbc.queryForList("SELECT aggregate_id FROM outbox", String.class);
  }

  @Test
  void should_refuse_an_event_in_a_read_only_transaction_on_any_thread() {
    TransactionTemplate readOnly = new TransactionTemplate(transactions().getTransactionManager());
    readOnly.setReadOnly(true);
    Runnable job = () -> readOnly.executeWithoutResult(_ -> write("publish"));

    assertThatThrownBy(CompletableFuture.runAsync(job)::join)
        .hasCauseInstanceOf(UnusableConnectionException.class)
        .hasMessageContaining("read-only");
    assertThat(stored()).isZero();
  }

  @Test
  void should_store_the_event_of_an_async_method_that_has_committed_a_change_of_its_own() {
    Runnable work =
        () -> {
          transactions().executeWithoutResult(_ -> {});
          write("publish");
        };

    transactions()
        .executeWithoutResult(status -> {
          service.async(work).join();
          status.setRollbackOnly();
        });

    assertThat(stored()).isOne();
  }

  @Test
  void should_store_an_event_without_a_transaction_if_nobody_would_get_the_refusal() {
    app.publishEvent(new Elsewhere(() -> write("publish")));
    new Thread(() -> write("publishEvent")).start();

    await().untilAsserted(() -> assertThat(stored()).isEqualTo(2));
    assertThat(counted()).isEqualTo(2);
  }

  @ParameterizedTest
  @CsvSource({"jpa, publish", "jpa, send", "jdbc, publish"})
  void should_run_a_before_commit_listener_whose_event_another_one_raises(
      String manager, String way) {
    for (int order = 0; order < 10; order++) {
      transactions(manager)
          .executeWithoutResult(
              _ -> beforeCommit(() -> beforeCommit(() -> beforeCommit(() -> write(way)))));
    }

    assertThat(stored()).isEqualTo(10);
    assertThat(counted()).isZero();
  }

  @ParameterizedTest
  @CsvSource({"jpa", "jdbc"})
  void should_fail_the_commit_when_such_a_listener_fails_or_never_ends(String manager) {
    Runnable failing =
        () -> {
          write("publish");
          throw new IllegalTransactionStateException("failed");
        };
    TransactionTemplate transactions = transactions(manager);

    assertThatThrownBy(
            () -> transactions.executeWithoutResult(_ -> beforeCommit(() -> beforeCommit(failing))))
        .isInstanceOf(IllegalTransactionStateException.class)
        .hasMessage("failed");
    assertThatThrownBy(() -> transactions.executeWithoutResult(_ -> raiseForever()))
        .hasMessageContaining("keep raising events");

    assertThat(stored()).isZero();
  }

  private static void raiseForever() {
    beforeCommit(SeparateWritesIT::raiseForever);
  }

  private static void beforeCommit(Runnable work) {
    app.publishEvent(new BeforeCommit(work));
  }

  @Test
  void should_not_report_an_async_method_that_takes_no_send_from_a_transaction() {
    Runnable job = () -> service.asyncInTransaction(() -> write("send")).join();

    job.run();
    transactions()
        .executeWithoutResult(_ -> {
          service.onSameThread(() -> write("send"));
          app.publishEvent(new Committed(job));
        });

    assertThat(stored()).isEqualTo(3);
    assertThat(counted()).isZero();
  }

  @SuppressWarnings("unchecked")
  private static void write(String way) {
    switch (way) {
      case "send" -> app.getBean(KafkaTemplate.class).send(TOPIC, "value").join();
      case "publish" -> app.getBean(Outbox.class).publish(new OrderPlaced("o-1"));
      case "publishEvent" -> app.publishEvent(new OrderPlaced("o-1"));
      default -> app.getBean(JdbcTemplate.class).execute(append());
    }
  }

  private static ConnectionCallback<Void> append() {
    return connection -> {
      app.getBean(OutboxWriter.class)
          .append(connection, OutboxEvent.of("order", "o-1", "OrderPlaced", "{}"));
      return null;
    };
  }

  private static TransactionTemplate transactions() {
    return app.getBean(TransactionTemplate.class);
  }

  private static TransactionTemplate transactions(String manager) {
    return manager.equals("jpa") ? transactions() : new TransactionTemplate(jdbcManager);
  }

  private static int stored() {
    return jdbc.queryForList("SELECT FROM outbox").size();
  }

  private double counted() {
    return app
            .getBean(MeterRegistry.class)
            .find("outbox.kafka.outside.transaction")
            .tag("topic", TOPIC)
            .counters()
            .stream()
            .mapToDouble(Counter::count)
            .sum()
        - countAtStart;
  }
}
