package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.connect.internal.cdc.DrivenCdcTask.range;

import jakarta.persistence.Column;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import java.sql.SQLException;
import java.util.UUID;
import org.hibernate.Session;
import org.hibernate.SessionFactory;
import org.hibernate.annotations.ColumnTransformer;
import org.hibernate.jpa.HibernatePersistenceConfiguration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A program inserts and deletes its rows in one transaction, as users of Debezium do. It uses SQL
 * and Hibernate, and also calls {@code outbox_write} for the same aggregate.
 */
@Tag("extended")
class DeletedRowsIT {

  private static final String INSERT_AND_DELETE =
      "INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload) VALUES (md5('%1$d')::uuid, 'order', 'a', 'Placed', '%1$d'); DELETE FROM outbox WHERE id = md5('%1$d')::uuid;";
  private static final String WRITE = "SELECT outbox_write('order', 'a', 'Placed', '%d');";

  @AutoClose private CdcDatabase database;

  @AutoClose private SessionFactory hibernate;

  private int written;

  /** The entity of a service that was written for Debezium's router. */
  @Entity
  @Table(name = "outbox")
  static class Event {
    @Id UUID id = UUID.randomUUID();

    @Column(name = "aggregate_type")
    String aggregateType = "order";

    @Column(name = "aggregate_id")
    String aggregateId = "a";

    @Column(name = "event_type")
    String eventType = "Placed";

    @ColumnTransformer(write = "?::jsonb")
    String payload;
  }

  @BeforeEach
  void create() throws SQLException {
    database = new CdcDatabase();
    hibernate =
        new HibernatePersistenceConfiguration("service")
            .managedClass(Event.class)
            .property("jakarta.persistence.nonJtaDataSource", database.dataSource())
            .createEntityManagerFactory();
  }

  @Test
  void should_lose_and_reorder_nothing_through_a_lost_slot() throws Exception {
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      database.awaitStreaming(task);
      writeOrders();
      task.await(written);
      database.dropSlots();
      writeOrders();
      assertThat(database.has("SELECT 1 FROM pg_replication_slots WHERE active")).isFalse();
      database.awaitStreaming(task);
      writeOrders();

      assertDeliversAll(task, 1);
    }
  }

  /** That is what {@code outboxctl spill} does; {@code SpillCommandIT} runs the command. */
  @Test
  void should_lose_and_reorder_nothing_if_the_slot_of_a_stopped_connector_is_dropped()
      throws Exception {
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      database.awaitStreaming(task);
    }
    writeOrders();
    database.dropSlots();
    writeOrders();

    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      assertDeliversAll(task, 1);
    }
  }

  @Test
  void should_lose_and_reorder_nothing_through_a_backlog() throws Exception {
    writeOrders();
    database.write("outbox_write", written + 1, written + 21_000);
    written += 21_000;
    writeOrders();

    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      task.pollUntil(() -> !task.payloads.isEmpty());
      writeOrders();

      assertDeliversAll(task, 1);
    }
  }

  @Test
  void should_lose_and_reorder_nothing_through_a_takeover() throws Exception {
    try (DrivenCdcTask second = new DrivenCdcTask(database.settings("task.index", "1"))) {
      try (DrivenCdcTask first = new DrivenCdcTask(database.settings("task.index", "0"))) {
        database.awaitStreaming(first);
        writeOrders();
        assertDeliversAll(first, 1);
        second.pollUntil(() ->
            database.has(
                "SELECT 1 FROM pg_stat_activity WHERE application_name = 'outbox-standby 1 outbox'"));
        writeOrders();
      }
      writeOrders();

      assertDeliversAll(second, written / 3 + 1);
    }
  }

  /** Uses both ways in transactions of their own, and then together in one. */
  private void writeOrders() throws SQLException {
    for (int i = 0; i < 5; i++) {
      database.run(INSERT_AND_DELETE.formatted(++written), WRITE.formatted(++written));
      database.run(
          INSERT_AND_DELETE.formatted(++written)
              + WRITE.formatted(++written)
              + INSERT_AND_DELETE.formatted(++written));
      hibernate.inTransaction(session -> {
        persistAndRemove(session);
        session.flush();
        session.doWork(connection -> CdcDatabase.run(connection, WRITE.formatted(++written)));
        persistAndRemove(session);
        persistAndRemove(session);
      });
    }
  }

  private void persistAndRemove(Session session) {
    Event event = new Event();
    event.payload = Integer.toString(++written);
    session.persist(event);
    session.remove(event);
  }

  private void assertDeliversAll(DrivenCdcTask task, int first) throws Exception {
    task.pollUntil(() -> task.payloads.contains(written) && !database.has("SELECT 1 FROM outbox"));
    assertThat(task.await(0)).isEqualTo(range(first, written));
    assertThat(database.status("possible_gap")).isNull();
  }
}
