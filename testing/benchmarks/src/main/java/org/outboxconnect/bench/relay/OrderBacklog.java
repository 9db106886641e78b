package org.outboxconnect.bench.relay;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.outboxconnect.bench.event.TracedEvent;

/**
 * Writes a backlog in which each transaction saves one order and one {@link TracedEvent}. The loop
 * runs in the server and commits asynchronously, which saves time and writes the same WAL.
 */
final class OrderBacklog {

  /** Divides the number of aggregates, so that no two writers share an aggregate. */
  private static final int WRITERS = 2;

  private static final String TABLE =
      """
      CREATE TABLE IF NOT EXISTS orders (id bigint PRIMARY KEY, customer int, total numeric, status text, created timestamptz);
      CREATE INDEX IF NOT EXISTS orders_customer ON orders (customer);
      TRUNCATE orders
      """;

  private static final String LOOP =
      """
      DO $$
      DECLARE
        new_type CONSTANT text := '%s';
        new_event_type CONSTANT text := '%s';
        new_id uuid;
        new_key text;
        new_payload jsonb;
        new_headers jsonb;
      BEGIN
        FOR n IN %d .. %d BY %d LOOP
          new_id := gen_random_uuid();
          new_key := 'order-' || n %% 1000;
          new_payload := rpad('{"n": ' || n || ', "status": "placed", "note": "', 498, 'x') || '"}';
          new_headers := format('{"traceparent": "00-4bf92f3577b34da6%%1$s-%%1$s-01"}', lpad(to_hex(n + 1), 16, '0'));
          INSERT INTO orders VALUES (n, n %% 5000, 19.95, 'placed', now());
          %s
          COMMIT;
        END LOOP;
      END $$
      """;

  private OrderBacklog() {}

  static void write(DataSource database, SlotSide side, String aggregateType, int from, int count)
      throws Exception {
    execute(database, TABLE);
    try (ExecutorService threads = Executors.newFixedThreadPool(WRITERS)) {
      List<Future<Void>> parts =
          IntStream.range(from, from + WRITERS)
              .mapToObj(first ->
                  LOOP.formatted(
                      aggregateType,
                      TracedEvent.EVENT_TYPE,
                      first,
                      from + count - 1,
                      WRITERS,
                      side.eventStatements()))
              .map(loop ->
                  threads.submit(() -> execute(database, "SET synchronous_commit = off", loop)))
              .toList();
      for (Future<Void> part : parts) {
        part.get();
      }
    }
    execute(database, "INSERT INTO orders VALUES (-1)"); // Its commit flushes the backlog.
  }

  private static Void execute(DataSource database, String... statements) throws SQLException {
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      for (String sql : statements) {
        statement.execute(sql);
      }
    }
    return null;
  }
}
