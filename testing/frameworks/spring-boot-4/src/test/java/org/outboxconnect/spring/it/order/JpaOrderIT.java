package org.outboxconnect.spring.it.order;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.management.ManagementFactory;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.hibernate.Session;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.DuplicateEventException;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.spring.Outbox;
import org.outboxconnect.spring.it.Servers;
import org.outboxconnect.testing.RequiredTool;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.kafka.KafkaException;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.support.TransactionTemplate;

/** Sends through a {@code KafkaTemplate} in JPA transactions, with default settings. */
@Tag("ci")
class JpaOrderIT {
  private static TicketService app;

  @BeforeAll
  static void start() {
    app = new TicketService(Servers.newDatabase().properties());
  }

  @AfterAll
  static void stop() {
    app.close();
  }

  @Test
  void should_publish_the_last_committed_state_last() {
    assertCommitOrder(app);
  }

  @Test
  @Tag("extended")
  @RequiredTool("mysqld")
  void should_publish_the_last_committed_state_last_on_mysql() throws Exception {
    try (TicketService mysql = new TicketService(Servers.newMySqlDatabase())) {
      assertCommitOrder(mysql);
      assertWriterFollowsSends(mysql);
    }
  }

  /** The transaction that sends first commits last. */
  private static void assertCommitOrder(TicketService service) {
    List<String> ids = IntStream.range(0, 300).mapToObj(n -> "o-" + n).toList();
    service.tickets.saveAll(ids.stream().map(id -> new Ticket(id, "new")).toList());

    for (String id : ids) {
      service.inTransaction(() -> {
        change(service, id, "last");
        CompletableFuture.runAsync(() -> service.inTransaction(() -> change(service, id, "first")))
            .join();
      });
    }

    assertThat(service.tickets.findAllById(ids)).allMatch(ticket -> ticket.state.equals("last"));
    Map<String, String> published = new HashMap<>();
    service.arrived().forEach(record -> published.put(record.key(), record.value()));
    assertThat(published).hasSize(ids.size());
    assertThat(ids.stream().filter(id -> !published.get(id).equals("last")).count()).isZero();
  }

  private static void change(TicketService service, String id, String state) {
    service.tickets.findById(id).orElseThrow().state = state;
    service.send(id, state);
  }

  @Test
  void should_keep_the_order_of_sends_and_publishes() {
    Outbox outbox = app.context.getBean(Outbox.class);

    app.inTransaction(() -> {
      outbox.publish(OutboxEvent.of(app.aggregate, "key", "Changed", "1"));
      app.send("key", "2");
      outbox.publish(OutboxEvent.of(app.aggregate, "key", "Changed", "3"));
      app.send("key", "4");
    });

    assertThat(app.arrivedValues()).containsExactly("1", "2", "3", "4");
  }

  @Test
  void should_write_the_waiting_sends_before_an_event_of_the_writer_bean() {
    assertWriterFollowsSends(app);
  }

  private static void assertWriterFollowsSends(TicketService service) {
    service.inTransaction(() -> {
      service.send("key", "1");
      append(service, "2");
      service.send("key", "3");
      service.jdbc.execute("SAVEPOINT item");
      service.send("key", "undone");
      append(service, "0");
      service.jdbc.execute("ROLLBACK TO SAVEPOINT item");
      service.send("key", "4");
    });

    assertThat(service.arrivedValues()).containsExactly("1", "2", "3", "4");
  }

  private static void append(TicketService service, String value) {
    OutboxWriter writer = service.context.getBean(OutboxWriter.class);
    OutboxEvent event = OutboxEvent.of(service.aggregate, "key", "Changed", value);
    service.entities.unwrap(Session.class).doWork(connection -> writer.append(connection, event));
  }

  @Test
  void should_send_from_entity_callbacks_during_each_flush() {
    app.inTransaction(() -> {
      Ticket ticket = app.tickets.saveAndFlush(new Ticket("callbacks", "new"));
      ticket.afterWrite = () -> app.send(ticket.id, ticket.state);
      ticket.state = "explicit flush";
      app.tickets.saveAndFlush(ticket);
      app.send(ticket.id, "between");
      ticket.state = "flush at the commit";
    });

    assertThat(app.arrivedValues())
        .containsExactly("explicit flush", "between", "flush at the commit");
  }

  @Test
  void should_send_while_an_entity_is_incomplete() {
    app.tickets.save(new Ticket("incomplete", "new"));

    app.inTransaction(() -> {
      Ticket ticket = app.tickets.findById("incomplete").orElseThrow();
      ticket.state = null;
      app.send(ticket.id, "sent");
      ticket.state = "complete";
    });

    assertThat(app.arrivedValues()).containsExactly("sent");
  }

  @Test
  void should_send_more_than_it_keeps_in_memory() {
    String padding = "x".repeat(2_000);
    List<String> numbers = IntStream.range(0, 15_000).mapToObj(Integer::toString).toList();

    app.inTransaction(() -> {
      long before = liveBytes();
      numbers.subList(0, 5_000).forEach(number -> app.send("key", number + padding));
      append(app, "5000");
      numbers.subList(5_001, numbers.size()).forEach(number -> app.send("key", number + padding));
      assertThat(liveBytes() - before).isLessThan(20_000_000);
    });

    assertThat(app.arrivedValues().stream().map(value -> value.replace(padding, "")).toList())
        .isEqualTo(numbers);
  }

  private static long liveBytes() {
    ManagementFactory.getMemoryMXBean().gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }

  @Test
  void should_discard_the_sends_that_a_rollback_to_a_savepoint_undoes() {
    app.inTransaction(() -> {
      for (String value : List.of("undone", "first", "undone", "undone", "second", "undone")) {
        app.jdbc.execute("SAVEPOINT item");
        app.send("key", value);
        app.jdbc.execute(value.equals("undone") ? "ROLLBACK TO item" : "RELEASE item");
      }
    });

    assertThat(app.arrivedValues()).containsExactly("first", "second");
  }

  @Test
  void should_follow_a_rollback_on_the_connection_itself() {
    app.inTransaction(() -> {
      app.send("key", "undone");
      app.entities.unwrap(Session.class).doWork(connection -> connection.rollback());
      app.send("key", "last");
    });

    assertThat(app.arrivedValues()).containsExactly("last");
  }

  @Test
  void should_refuse_a_commit_on_the_connection_that_would_lack_the_sends() {
    assertThatThrownBy(() ->
            app.inTransaction(() -> {
              app.tickets.saveAndFlush(new Ticket("chunk", "new"));
              app.send("key", "chunk");
              app.entities.unwrap(Session.class).doWork(connection -> connection.commit());
            }))
        .hasStackTraceContaining("commit through Spring");

    assertThat(app.tickets.existsById("chunk")).isFalse();
    assertThat(app.arrivedValues()).isEmpty();
  }

  @Test
  void should_include_the_sends_in_the_commit_of_an_inner_jdbc_transaction() {
    DataSourceTransactionManager jdbc = new DataSourceTransactionManager(app.jdbc.getDataSource());
    app.context.getAutowireCapableBeanFactory().initializeBean(jdbc, "jdbcManager");

    app.inTransaction(() -> {
      app.send("key", "1");
      new TransactionTemplate(jdbc).executeWithoutResult(status -> app.send("key", "2"));
      app.send("key", "3");
    });

    assertThat(app.arrivedValues()).containsExactly("1", "2", "3");
  }

  @Test
  void should_lose_no_send_to_a_reset_of_all_settings() {
    app.inTransaction(() -> {
      app.send("key", "kept");
      app.jdbc.execute("RESET ALL");
    });
    assertThatThrownBy(() ->
            app.inTransaction(() -> {
              app.tickets.save(new Ticket("reset", "new"));
              app.send("key", "first");
              app.send("key", "second");
              app.jdbc.execute("RESET ALL");
            }))
        .hasStackTraceContaining("reset your own settings by name");

    assertThat(app.tickets.existsById("reset")).isFalse();
    assertThat(app.arrivedValues()).containsExactly("kept");
  }

  @Test
  void should_refuse_an_invalid_record_at_the_send() {
    assertThatThrownBy(() ->
            app.inTransaction(() -> {
              app.send("key", "valid");
              assertThatThrownBy(() -> app.send("key", "x".repeat(1_000_000)))
                  .isInstanceOf(KafkaException.class);
            }))
        .isInstanceOf(UnexpectedRollbackException.class);

    assertThat(app.arrivedValues()).isEmpty();
  }

  @Test
  void should_commit_nothing_and_keep_the_exception_when_the_database_refuses_an_event() {
    Outbox outbox = app.context.getBean(Outbox.class);
    OutboxEvent event = OutboxEvent.of(app.aggregate, "key", "Changed", "1");
    app.inTransaction(() -> outbox.publish(event));

    assertThatThrownBy(() ->
            app.inTransaction(() -> {
              app.tickets.save(new Ticket("refused", "new"));
              app.send("key", "refused");
              outbox.publish(event);
            }))
        .isInstanceOf(DuplicateEventException.class);

    assertThat(app.tickets.existsById("refused")).isFalse();
    assertThat(app.arrivedValues()).containsExactly("1");
  }
}
