package org.outboxconnect.it.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.it.cdc.TopicReader;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.relay.internal.engine.Stores;
import org.outboxconnect.relay.store.EventRow;
import org.outboxconnect.relay.store.StoreSession;
import org.outboxconnect.relay.store.StoreSettings;
import org.outboxconnect.sql.SqlMigrator;
import org.outboxconnect.sql.internal.Expiry;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.Table;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.sql.SqlDatabaseServer;
import org.outboxconnect.stack.sql.SqlProduct;
import org.outboxconnect.storeadmin.Finding;

/** The relay on MySQL and MariaDB: late commits, proxies, switchovers and locks. */
@Timeout(180)
@SuppressWarnings({"try", "UnusedVariable"}) // relays work in the background
abstract class MySqlFamilyRelayIT {

  private static final StoreSettings SETTINGS =
      new StoreSettings(
          "outbox", Duration.ofSeconds(25), false, false, 1_000_000, Long.MAX_VALUE, List.of());

  @AutoClose final TestDatabase database;
  final String type = "t" + UUID.randomUUID();
  final OutboxWriter writer = OutboxWriter.builder().build();

  MySqlFamilyRelayIT(SqlProduct product) {
    database = new TestDatabase(product).installed();
  }

  OutboxEvent event(String aggregateId, int number) {
    return OutboxEvent.of(type, aggregateId, "Happened", "" + number);
  }

  static void awaitDelivery(TestDatabase database, Duration patience) {
    Wait.require(
        "delivery", patience, () -> database.admin.outbox("outbox").status().waiting() == 0);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void should_read_a_transaction_in_order_before_whichever_query_it_commits(boolean hasLanes)
      throws Exception {
    if (!hasLanes) {
      database.removeLanes();
    }
    for (int query = 1; query <= 12; query++) {
      database.run("DELETE FROM outbox");
      assertThat(readWithCommitBefore(query))
          .as("commit before query %d", query)
          .containsExactly("1", "2");
    }
  }

  private List<String> readWithCommitBefore(int query) throws Exception {
    try (Connection open = database.begin("")) {
      writer.append(open, event("a", 1));
      database.write(
          Stream.generate(() -> OutboxEvent.of("suspended", "b", "Happened", "0"))
              .limit(25)
              .toArray(OutboxEvent[]::new));
      writer.append(open, event("a", 2));
      database.write(OutboxEvent.of("suspended", "b", "Happened", "0"));
      AtomicInteger countdown = new AtomicInteger(-1);
      SpyingPool pool =
          new SpyingPool(database.pool) {
            @Override
            Connection route(String text, Connection own, boolean isInTransaction)
                throws SQLException {
              if (countdown.decrementAndGet() == 0) {
                open.commit();
              }
              return own;
            }
          };
      List<EventRow> rows = new ArrayList<>();
      try (StoreSession session = Stores.forDataSource(pool, "reader", SETTINGS).open()) {
        countdown.set(query);
        while (rows.size() < 2) {
          StoreSession.Batch batch =
              session
                  .read(
                      new StoreSession.Query(
                          AnySqlDatabaseIT.ALL_BUCKETS,
                          List.of(),
                          10,
                          rows.stream().map(EventRow::event).toList(),
                          Map.of(),
                          List.of("suspended"),
                          event -> false))
                  .orElseThrow();
          rows.addAll(batch.rows());
          session.hold(batch.heldBack());
        }
      }
      return rows.stream().map(EventRow::payload).toList();
    }
  }

  @Test
  void should_deliver_once_behind_a_proxy_that_sends_queries_to_a_replica() throws Exception {
    database.write(
        IntStream.range(0, 100).mapToObj(n -> event("a", n)).toArray(OutboxEvent[]::new));
    try (TestDatabase lagging = new TestDatabase(database.server).installed();
        Connection replica = lagging.pool.getConnection()) {
      SpyingPool proxy =
          new SpyingPool(database.pool) {
            @Override
            Connection route(String query, Connection own, boolean isInTransaction) {
              return isInTransaction ? own : replica;
            }
          };
      try (OutboxRelay relay = database.relay().dataSource(proxy).start();
          TopicReader reader =
              new TopicReader(TestDatabase.broker().bootstrapServers(), type + ".events")) {
        awaitDelivery(database, TestDatabase.PATIENCE);
        database.write(event("last", 0));

        assertThat(reader.awaitKey("last")).hasSize(101);
      }
    }
  }

  @Test
  void should_name_the_binlog_format_that_rejects_its_marks() throws Exception {
    assumeThat(database.texts("SELECT @@log_bin + 0")).containsExactly("1");
    database.write(event("a", 1));
    database.run("SET GLOBAL binlog_format = 'STATEMENT'");
    try (OutboxRelay relay =
        database
            .relay()
            .url(database.url(), SqlDatabaseServer.USER, SqlDatabaseServer.PASSWORD)
            .start()) {
      assertThat(relay.health().problem())
          .contains("BINLOG_FORMAT = STATEMENT", "set binlog_format to ROW");
      assertThat(database.admin.inspect())
          .extracting(Finding::rule)
          .containsExactly("statement-rejected");

      database.run("SET GLOBAL binlog_format = 'ROW'");
      awaitDelivery(database, TestDatabase.PATIENCE);
    } finally {
      database.run("SET GLOBAL binlog_format = 'ROW'");
    }
  }

  @Test
  void should_delete_expired_rows_beside_uncommitted_inserts() throws Exception {
    database.write(IntStream.range(0, 20).mapToObj(n -> event("a", n)).toArray(OutboxEvent[]::new));
    Inbox.forConsumer("c").apply(database.pool, UUID.randomUUID(), (connection, id) -> {});
    database.run("UPDATE outbox SET published_at = 1", "UPDATE inbox SET received_at = 1");
    try (Connection open = database.begin("");
        Connection cleaner = database.begin("")) {
      writer.appendAll(open, List.of(event("a", 20), event("a", 21)));
      Inbox.forConsumer("c").recordAll(open, List.of(UUID.randomUUID(), UUID.randomUUID()));
      cleaner.setAutoCommit(true);
      cleaner.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
      TestDatabase.run(cleaner, "SET innodb_lock_wait_timeout = 1");
      Sql sql = Sql.of(cleaner).orElseThrow();

      assertThat(Expiry.cleanUp(sql, Table.outbox("outbox"), Duration.ofDays(1))).isEqualTo(20);
      assertThat(Expiry.prune(sql, Table.inbox(null), Instant.now().minusSeconds(3_600), 100))
          .isOne();
    }
  }

  @Test
  void should_let_writers_continue_while_an_upgrade_waits_for_a_long_transaction()
      throws Exception {
    database.removeLanes();
    try (Connection longRunning = database.begin("")) {
      writer.append(longRunning, event("a", 1));
      FutureTask<Integer> upgrade =
          new FutureTask<>(() -> SqlMigrator.migrateOutbox(database.pool, "outbox"));
      new Thread(upgrade).start();
      Wait.require(
          "the upgrade to wait",
          TestDatabase.PATIENCE,
          () ->
              !database
                  .texts(
                      "SELECT id FROM information_schema.processlist WHERE info LIKE 'ALTER TABLE outbox%'")
                  .isEmpty());

      database.write(event("b", 1));

      assertThat(upgrade).isNotDone();
      longRunning.commit();
      assertThat(upgrade.get()).isEqualTo(2);
    }
  }
}
