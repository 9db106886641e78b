package org.outboxconnect.spring.internal.publish;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.spring.internal.publish.DelayedEventsIT.App.PAYMENT_DUE;

import com.github.kagkarlsson.scheduler.Scheduler;
import com.github.kagkarlsson.scheduler.SchedulerClient;
import com.github.kagkarlsson.scheduler.task.CompletionHandler;
import com.github.kagkarlsson.scheduler.task.Task;
import com.github.kagkarlsson.scheduler.task.TaskDescriptor;
import com.github.kagkarlsson.scheduler.task.helper.Tasks;
import java.time.Duration;
import java.time.Instant;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.spring.AggregateEvent;
import org.outboxconnect.spring.AggregateId;
import org.outboxconnect.spring.Outbox;
import org.outboxconnect.spring.internal.operations.OperationsAutoConfiguration;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** The manual's recipe for delayed events, with db-scheduler. */
@Tag("extended")
class DelayedEventsIT {

  private static final String TABLES =
      """
      CREATE TABLE orders (id text PRIMARY KEY);
      CREATE TABLE scheduled_tasks (
        task_name text, task_instance text, task_data bytea, execution_time timestamptz NOT NULL,
        picked boolean NOT NULL, picked_by text, last_success timestamptz, last_failure timestamptz,
        consecutive_failures int, last_heartbeat timestamptz, version bigint NOT NULL, priority smallint,
        PRIMARY KEY (task_name, task_instance));
      CREATE SEQUENCE removals;
      CREATE FUNCTION fail_once() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
        IF nextval('removals') = 1 THEN RAISE 'between the event and the commit'; END IF; RETURN OLD; END $$;
      CREATE TRIGGER fail_once BEFORE DELETE ON scheduled_tasks FOR EACH ROW EXECUTE FUNCTION fail_once();
      """;

  @ImportAutoConfiguration({
    DataSourceAutoConfiguration.class,
    DataSourceTransactionManagerAutoConfiguration.class,
    JdbcTemplateAutoConfiguration.class,
    TransactionAutoConfiguration.class,
    OperationsAutoConfiguration.class,
    PublishAutoConfiguration.class
  })
  static class App {

    // sample: task
    @AggregateEvent(aggregate = "order")
    record PaymentDue(@AggregateId String orderId) {}

    static final TaskDescriptor<Void> PAYMENT_DUE = TaskDescriptor.of("payment-due");

    @Bean
    Task<Void> paymentDue(Outbox outbox, TransactionTemplate transactions) {
      CompletionHandler<Void> publish =
          (completed, execution) ->
              transactions.executeWithoutResult(status -> {
                outbox.publish(new PaymentDue(completed.getExecution().getId()));
                execution.remove(); // commits with the event
              });
      return Tasks.custom(PAYMENT_DUE).execute((instance, context) -> publish);
    }

    // sample: end

    /** As db-scheduler's starter builds it, but with shorter intervals. */
    @Bean(destroyMethod = "stop")
    Scheduler scheduler(DataSource dataSource, Task<Void> task) {
      return Scheduler.create(new TransactionAwareDataSourceProxy(dataSource), task)
          .pollingInterval(Duration.ofMillis(100))
          .heartbeatInterval(Duration.ofMillis(200))
          .build();
    }

    @Bean
    Orders orders() {
      return new Orders();
    }
  }

  static class Orders {
    @Autowired JdbcTemplate jdbc;
    @Autowired SchedulerClient scheduler;

    // sample: schedule
    @Transactional
    public void place(String orderId, Instant paymentDue) {
      jdbc.update("INSERT INTO orders (id) VALUES (?)", orderId);
      scheduler.scheduleIfNotExists(PAYMENT_DUE.instance(orderId).scheduledTo(paymentDue));
    }
    // sample: end
  }

  @Test
  void should_write_one_event_when_a_committed_task_is_due() {
    try (WorkFolder folder = WorkFolder.create();
        PostgresServer server = PostgresServer.builder().start(folder);
        ConfigurableApplicationContext app =
            new SpringApplicationBuilder(App.class)
                .properties(
                    "spring.datasource.url=" + server.jdbcUrl("postgres"),
                    "spring.datasource.username=" + server.user(),
                    "spring.datasource.password=" + server.password())
                .run()) {
      JdbcTemplate jdbc = app.getBean(JdbcTemplate.class);
      Orders orders = app.getBean(Orders.class);
      jdbc.execute(TABLES);
      orders.place("due", Instant.now());
      orders.place("later", Instant.now().plus(Duration.ofDays(1)));
      app.getBean(TransactionTemplate.class)
          .executeWithoutResult(status -> {
            orders.place("rolled-back", Instant.now());
            status.setRollbackOnly();
          });

      app.getBean(Scheduler.class).start();

      String tasks = "SELECT task_instance FROM scheduled_tasks";
      Wait.until(
          Duration.ofMinutes(1), () -> !jdbc.queryForList(tasks, String.class).contains("due"));
      assertThat(jdbc.queryForList(tasks, String.class)).containsExactly("later");
      assertThat(jdbc.queryForObject("SELECT last_value FROM removals", Integer.class))
          .as("the first attempt failed after it wrote the event")
          .isEqualTo(2);
      assertThat(
              jdbc.queryForList(
                  "SELECT aggregate_id || ' ' || event_type FROM outbox", String.class))
          .containsExactly("due PaymentDue");
    }
  }
}
