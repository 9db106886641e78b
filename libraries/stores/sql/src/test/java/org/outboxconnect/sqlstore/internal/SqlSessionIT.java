package org.outboxconnect.sqlstore.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.EventRow;
import org.outboxconnect.relay.store.StoreException;
import org.outboxconnect.relay.store.StoreSession;
import org.outboxconnect.relay.store.StoreSettings;
import org.outboxconnect.sql.SqlMigrator;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.UrlDataSource;
import org.outboxconnect.stack.sql.SqlDatabaseServer;
import org.outboxconnect.stack.sql.SqlProduct;
import org.outboxconnect.storeadmin.internal.StoreUrl;
import org.outboxconnect.testing.RequiredTool;

/** What a session reads on each database, without an engine. */
@Tag("extended")
@Timeout(180)
class SqlSessionIT {

  private static final StoreSettings SETTINGS =
      new StoreSettings(
          "outbox", Duration.ofSeconds(25), false, false, 1_000_000, Long.MAX_VALUE, List.of());
  private static final Set<Integer> ALL_BUCKETS =
      IntStream.range(0, 64).boxed().collect(Collectors.toSet());

  @Nested
  class OnH2 extends OnAnyDatabase {
    @AutoClose
    private static final SqlDatabaseServer SERVER = SqlDatabaseServer.start(SqlProduct.H2);

    OnH2() throws SQLException {
      super(SERVER);
    }
  }

  @Nested
  class OnSqlite extends OnAnyDatabase {
    @AutoClose
    private static final SqlDatabaseServer SERVER = SqlDatabaseServer.start(SqlProduct.SQLITE);

    OnSqlite() throws SQLException {
      super(SERVER);
    }
  }

  @Nested
  @RequiredTool("mysqld")
  class OnMySql extends OnMySqlFamily {
    @AutoClose
    private static final SqlDatabaseServer SERVER = SqlDatabaseServer.start(SqlProduct.MYSQL);

    OnMySql() throws SQLException {
      super(SERVER);
    }
  }

  @Nested
  @RequiredTool("mariadbd")
  class OnMariaDb extends OnMySqlFamily {
    @AutoClose
    private static final SqlDatabaseServer SERVER = SqlDatabaseServer.start(SqlProduct.MARIADB);

    OnMariaDb() throws SQLException {
      super(SERVER);
    }
  }

  abstract static class OnAnyDatabase {

    final Sql sql;
    @AutoClose private final Connection connection;
    @AutoClose private SqlStore store;
    private final DataSource source;

    OnAnyDatabase(SqlDatabaseServer server) throws SQLException {
      String name = "test_" + System.nanoTime();
      server.createDatabase(name);
      source =
          new UrlDataSource(
              new StoreUrl(
                  server.jdbcUrl(name), SqlDatabaseServer.USER, SqlDatabaseServer.PASSWORD));
      SqlMigrator.migrateOutbox(source, "outbox");
      connection = source.getConnection();
      sql = Sql.of(connection).orElseThrow();
    }

    @Test
    void should_park_an_oversized_row_without_loading_it_and_load_long_ones_separately()
        throws Exception {
      List<String> payloads =
          List.of("1", '"' + "x".repeat(5_000) + '"', '"' + "x".repeat(20_000) + '"', "2");
      insert(payloads.size(), number -> "a", payloads::get);

      try (StoreSession session =
          open(
              new StoreSettings(
                  "outbox", Duration.ofSeconds(25), false, false, 8_000, 10_000, List.of()))) {
        assertThat(read(session, ALL_BUCKETS, 9, List.of()).rows())
            .extracting(row -> row.isTooLarge() ? "too large" : row.payload())
            .containsExactly("1", payloads.get(1), "too large", "2");
      }
    }

    @Test
    void should_not_skip_events_that_reuse_the_positions_of_known_ones() throws Exception {
      insert(200, number -> "old" + number, number -> "0");
      try (StoreSession session = open(SETTINGS)) {
        List<Event> known = new ArrayList<>();
        Callable<List<Event>> next = () -> eventsOf(read(session, ALL_BUCKETS, 500, known));
        known.addAll(next.call());
        known.addAll(next.call());
        assertThat(known).hasSize(200);
        assertThat(next.call()).isEmpty();

        sql.update("DELETE FROM outbox");
        sql.update(
            "INSERT INTO outbox (position, id, aggregate_type, aggregate_id, event_type, payload) VALUES (50, ?, 'a', 'new', 'A', '1')",
            UUID.randomUUID().toString());
        session.mark(known, false);

        assertThat(next.call()).extracting(Event::aggregateId).containsExactly("new");
      }
    }

    @Test
    void should_read_more_late_events_than_a_batch_in_the_order_of_their_positions()
        throws Exception {
      insert(150, number -> "a" + number, Integer::toString);
      sql.update("UPDATE outbox SET published_at = 1");
      try (StoreSession session = open(SETTINGS)) {
        assertThat(read(session, ALL_BUCKETS, 20, List.of()).isLast()).isTrue();
        sql.update("UPDATE outbox SET published_at = NULL"); // as a replay does

        List<Event> known = new ArrayList<>();
        for (boolean isLast = false; !isLast; ) {
          StoreSession.Batch batch = read(session, ALL_BUCKETS, 20, known);
          known.addAll(eventsOf(batch));
          isLast = batch.isLast();
        }

        assertThat(known).hasSize(150).isSortedAccordingTo(Event.ORDER);
      }
    }

    void insert(int count, IntFunction<String> aggregateId, IntFunction<String> payload)
        throws SQLException {
      sql.update(
          "INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload) VALUES "
              + IntStream.range(0, count)
                  .mapToObj(n ->
                      "('%s', 'order', '%s', 'A', '%s')"
                          .formatted(UUID.randomUUID(), aggregateId.apply(n), payload.apply(n)))
                  .collect(Collectors.joining(", ")));
    }

    StoreSession open(StoreSettings settings) throws StoreException {
      store = new SqlStore(source, "reader", settings);
      return store.open();
    }
  }

  abstract static class OnMySqlFamily extends OnAnyDatabase {

    OnMySqlFamily(SqlDatabaseServer server) throws SQLException {
      super(server);
    }

    @Test
    void should_examine_only_the_rows_of_its_own_buckets() throws Exception {
      insert(3_200, number -> "a" + number, Integer::toString);
      long rows = 0;
      try (StoreSession session = open(SETTINGS)) {
        long before = rowsExamined();
        for (boolean isLast = false; !isLast; ) {
          StoreSession.Batch batch = read(session, Set.of(7), 20, List.of());
          session.mark(eventsOf(batch), false);
          rows += batch.rows().size();
          isLast = batch.isLast();
        }
        assertThat(rowsExamined() - before).isLessThan(3 * rows);
      }
      assertThat(sql.number("SELECT count(*) FROM outbox WHERE MOD(CRC32(aggregate_id), 64) = 7"))
          .hasValue(rows);
    }

    private long rowsExamined() throws SQLException {
      return sql.query("SHOW GLOBAL STATUS LIKE 'Handler_read_next'", row -> row.getLong(2)).get(0);
    }
  }

  private static StoreSession.Batch read(
      StoreSession session, Set<Integer> buckets, int limit, List<Event> known)
      throws StoreException {
    return session
        .read(
            new StoreSession.Query(
                buckets, List.of(), limit, known, Map.of(), List.of(), event -> false))
        .orElseThrow();
  }

  private static List<Event> eventsOf(StoreSession.Batch batch) {
    return batch.rows().stream().map(EventRow::event).toList();
  }
}
