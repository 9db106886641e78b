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
import org.outboxconnect.contract.internal.Queries;

/**
 * Writes a backlog of {@link TracedEvent}s and their business rows. The loop runs in the server and
 * commits asynchronously, which saves time and writes the same WAL.
 *
 * <p>The table has no CHECK constraints while the backlog is written, because they take much of
 * that time and change neither the rows nor their WAL. They are back before the drain, in which
 * marking a retained row evaluates them.
 */
final class OrderBacklog {

  /** Divides the number of aggregates, so that no two writers share an aggregate. */
  private static final int WRITERS = 2;

  private static final String TABLE =
      """
      CREATE TABLE IF NOT EXISTS orders (id bigint PRIMARY KEY, customer int, total numeric, status text, created timestamptz);
      CREATE INDEX IF NOT EXISTS orders_customer ON orders (customer);
      CREATE TABLE IF NOT EXISTS order_lines (id bigint PRIMARY KEY, product text, amount int);
      TRUNCATE orders, order_lines
      """;

  private static final String CHECKS =
      """
      SELECT coalesce(string_agg(format('ALTER TABLE %s DROP CONSTRAINT %I', conrelid::regclass, conname), ';'), ''),
             coalesce(string_agg(format('ALTER TABLE %s ADD CONSTRAINT %I %s %s', conrelid::regclass, conname,
               pg_get_constraintdef(oid), CASE WHEN convalidated THEN 'NOT VALID' END), ';'), '')
      FROM pg_constraint WHERE conrelid = to_regclass('outbox') AND contype = 'c'
      """;

  private static final String ORDER =
      "INSERT INTO orders VALUES (n, n % 5000, 19.95, 'placed', now());";
  private static final String ORDER_LINE =
      "INSERT INTO order_lines VALUES (n, 'product-' || n % 100, 2);";

  private static final String FLAT_PAYLOAD =
      """
      rpad('{"n": ' || n || ', "status": "placed", "note": "', 498, 'x') || '"}'
      """;

  /** About 500 bytes in 25 values, many of which differ from event to event. */
  private static final String STRUCTURED_PAYLOAD =
      """
      format('{"n": %s, "orderId": "%s", "buyerId": "%s", "state": "placed", "currency": "EUR", "sum": %s.40, "express": true,'
        '"shipTo": {"street": "%s Harbour Lane", "town": "Northfield", "postcode": "%s"}, "createdAt": "%s", "items": ['
        '{"article": "%s", "count": 3, "price": %s.20}, {"article": "%s", "count": 1, "price": %s.75},'
        '{"article": "%s", "count": 5, "price": 4.99}]}',
        n, new_id, gen_random_uuid(), n % 900, n % 300, 10000 + n % 80000, clock_timestamp(),
        left(md5('a' || n), 14), n % 90, left(md5('b' || n), 14), n % 60, left(md5('c' || n), 14))
      """;

  /** PostgreSQL does not compress its digits, so the table and the WAL carry the whole size. */
  private static final String LARGE_PAYLOAD = "jsonb_build_object('n', n, 'note', digits)";

  private static final String LOOP =
      """
      DO $$
      DECLARE
        new_type CONSTANT text := '%s';
        new_event_type CONSTANT text := '%s';
        is_transient CONSTANT boolean := %s;
        digits CONSTANT text := (SELECT string_agg(md5(i::text), '') FROM generate_series(1, 3125) AS i);
        written int := 0;
        new_id uuid;
        new_key text;
        new_payload jsonb;
        new_headers jsonb;
      BEGIN
        FOR n IN %d .. %d BY %d LOOP
          new_id := gen_random_uuid();
          new_key := 'order-' || n %% 1000;
          new_payload := %s;
          new_headers := format('{"traceparent": "00-4bf92f3577b34da6%%1$s-%%1$s-01"}', lpad(to_hex(n + 1), 16, '0'));
          %s
          %s
          written := written + 1;
          IF written %% %d = 0 THEN
            COMMIT;
          END IF;
        END LOOP;
      END $$
      """;

  private OrderBacklog() {}

  static void write(
      DataSource database, SlotSide side, Shape shape, String aggregateType, int from, int count)
      throws Exception {
    Checks checks = checks(database);
    execute(database, TABLE, checks.drop());
    try (ExecutorService threads = Executors.newFixedThreadPool(WRITERS)) {
      List<Future<Void>> parts =
          IntStream.range(from, from + WRITERS)
              .mapToObj(first -> loop(side, shape, aggregateType, first, from + count - 1))
              .map(loop ->
                  threads.submit(() -> execute(database, "SET synchronous_commit = off", loop)))
              .toList();
      for (Future<Void> part : parts) {
        part.get();
      }
    }
    // The commit of the last row flushes the backlog.
    execute(database, checks.restore(), "INSERT INTO orders VALUES (-1)");
  }

  private static String loop(SlotSide side, Shape shape, String type, int first, int last) {
    Transaction transaction =
        switch (shape) {
          case SINGLE, LOST_SLOT -> new Transaction(1, FLAT_PAYLOAD, ORDER);
          case STRUCTURED -> new Transaction(1, STRUCTURED_PAYLOAD, ORDER + ORDER_LINE);
          case BATCHED, DISTANT, RETAINED -> new Transaction(100, FLAT_PAYLOAD, "");
          case LARGE_PAYLOAD -> new Transaction(100, LARGE_PAYLOAD, "");
        };
    return LOOP.formatted(
        type,
        TracedEvent.EVENT_TYPE,
        shape != Shape.RETAINED,
        first,
        last,
        WRITERS,
        transaction.payload(),
        transaction.businessRows(),
        side.eventStatements(),
        transaction.events());
  }

  private static Checks checks(DataSource database) throws SQLException {
    try (Connection connection = database.getConnection()) {
      return Queries.one(connection, CHECKS, row -> new Checks(row.getString(1), row.getString(2)));
    }
  }

  private record Transaction(int events, String payload, String businessRows) {}

  private record Checks(String drop, String restore) {}

  private static Void execute(DataSource database, String... statements) throws SQLException {
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      statement.setEscapeProcessing(false);
      for (String sql : statements) {
        statement.execute(sql);
      }
    }
    return null;
  }
}
