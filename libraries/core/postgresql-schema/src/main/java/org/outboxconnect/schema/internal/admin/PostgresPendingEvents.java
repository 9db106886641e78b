package org.outboxconnect.schema.internal.admin;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.outboxconnect.contract.internal.Causes;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.storeadmin.internal.ParkedEvents;
import org.outboxconnect.storeadmin.internal.ParkedEvents.Content;
import org.outboxconnect.storeadmin.internal.PendingEvents;

/**
 * Reads and changes an outbox's pending events, which are the stored events that a relay has yet to
 * deliver. This class reads the events through a cursor, and changes them in batches. All batches
 * belong to one transaction, so that a relay sees all changes at once.
 *
 * @param named the IDs of further events to list
 */
record PostgresPendingEvents(PostgresClient database, String outbox, List<String> named)
    implements PendingEvents {

  private static final int MAX_ATTEMPTS = 5;
  private static final int BATCH_EVENTS = 10_000;
  private static final int BATCH_CHARACTERS = 2_000_000;

  /**
   * The JDBC fetch size for a query that also reads the headers and payloads. The fetch size is
   * small, because each event can be as large as a megabyte.
   */
  private static final int FETCHED_CONTENTS = 32;

  private static final String LISTED = "outbox_pending_events(?::regclass)";

  /** Before V46, the CDC relay would still send such an event from its slot. */
  private static final String WITH_NAMED =
      """
      (WITH listed AS (SELECT * FROM outbox_pending_events(?::regclass)) TABLE listed
       UNION ALL SELECT id, -1, 'queued', 'queued', 0, NULL, NULL FROM (
         SELECT id FROM %s WHERE id = ANY (?::uuid[]) AND published_at IS NULL AND outbox_installed_version() >= 46
         EXCEPT SELECT event_id FROM listed) AS named)
      """;

  private static final String EVENTS = "SELECT *, NULL, NULL FROM %s AS pending";
  private static final String WITH_CONTENT =
      """
      SELECT * FROM %s AS pending LEFT JOIN LATERAL (
        SELECT headers::text, payload::text FROM %s WHERE id = pending.event_id ORDER BY published_at DESC LIMIT 1) AS content ON true
      """;
  private static final String DISCARD =
      "SELECT outbox_discard_pending(?::regclass, ?::uuid[], ?::bigint[], ?::boolean)";
  private static final String CORRECT =
      "SELECT outbox_correct_pending(?::regclass, ?::uuid[], ?::bigint[], ?::boolean, ?::text[], ?::text[], ?::text[], ?::jsonb[], ?::jsonb[])";

  @Override
  public void forEach(boolean withContent, Consumer<Pending> action) {
    database.call(() -> read(withContent, (event, lsn) -> action.accept(event), () -> 0L));
  }

  @Override
  public PendingEvents including(List<String> ids) {
    return new PostgresPendingEvents(database, outbox, ids);
  }

  @Override
  public long discard(boolean withContent, Predicate<Pending> selected) {
    return database.call(() ->
        change(withContent, () -> new Batch(DISCARD, List.of(), selected, event -> Map.of())));
  }

  @Override
  public long correct(
      Predicate<Pending> selected, Function<Pending, Map<String, String>> correction) {
    return database.call(
        () -> change(true, () -> new Batch(CORRECT, ParkedEvents.COLUMNS, selected, correction)));
  }

  /**
   * Changes the selected events in one transaction. It retries after a deadlock, because the relay
   * can lock the same rows in another order.
   */
  private long change(boolean withContent, Supplier<Batch> batches) throws SQLException {
    for (int attempt = 1; ; attempt++) {
      Batch batch = batches.get();
      try {
        return read(withContent, batch::offer, () -> batch.send(true));
      } catch (SQLException | RuntimeException e) {
        boolean isDeadlock =
            Causes.of(e, SQLException.class).anyMatch(cause -> "40P01".equals(cause.getSQLState()));
        if (!isDeadlock || attempt == MAX_ATTEMPTS) {
          throw e;
        }
      }
    }
  }

  private long read(
      boolean withContent, ObjLongConsumer<Pending> action, PostgresClient.Work<Long> beforeCommit)
      throws SQLException {
    String source = named.isEmpty() ? LISTED : WITH_NAMED.formatted(outbox);
    String sql = withContent ? WITH_CONTENT.formatted(source, outbox) : EVENTS.formatted(source);
    Connection connection = database.connection();
    connection.setAutoCommit(false);
    try (PreparedStatement query =
        named.isEmpty()
            ? Queries.prepare(connection, sql, outbox)
            : Queries.prepare(connection, sql, outbox, named.toArray(String[]::new))) {
      database.executeScript(
          "SET TRANSACTION ISOLATION LEVEL READ COMMITTED; SET LOCAL enable_seqscan = off; SET LOCAL jit = off");
      query.setFetchSize(withContent ? FETCHED_CONTENTS : BATCH_EVENTS);
      ResultSet rows = query.executeQuery();
      while (rows.next()) {
        action.accept(eventOf(rows), rows.getLong(2));
      }
      long result = beforeCommit.run();
      connection.commit();
      return result;
    } finally {
      if (!connection.isClosed()) {
        connection.rollback();
        connection.setAutoCommit(true);
      }
    }
  }

  private static Pending eventOf(ResultSet row) throws SQLException {
    return new Pending(
        row.getString(1),
        State.valueOf(row.getString(3).toUpperCase(Locale.ROOT)),
        row.getString(4),
        String.valueOf(row.getLong(5)),
        row.getString(6),
        row.getString(7),
        new Content(row.getString(8), row.getString(9)));
  }

  private record Change(String id, long lsn, Map<String, String> texts) {}

  private final class Batch {
    private final String sql;
    private final List<String> columns;
    private final Predicate<Pending> selected;
    private final Function<Pending, Map<String, String>> correction;
    private final List<Change> changes = new ArrayList<>();
    private long characters;
    private long total;

    Batch(
        String sql,
        List<String> columns,
        Predicate<Pending> selected,
        Function<Pending, Map<String, String>> correction) {
      this.sql = sql;
      this.columns = columns;
      this.selected = selected;
      this.correction = correction;
    }

    void offer(Pending event, long lsn) {
      if (selected.test(event)) {
        Map<String, String> texts = correction.apply(event);
        changes.add(new Change(event.id(), lsn, texts));
        characters += texts.values().stream().mapToLong(String::length).sum();
      }
      if (changes.size() >= BATCH_EVENTS || characters >= BATCH_CHARACTERS) {
        database.call(() -> send(false));
      }
    }

    long send(boolean isLast) throws SQLException {
      List<Object> arguments = new ArrayList<>();
      arguments.add(outbox);
      arguments.add(changes.stream().map(Change::id).toArray(String[]::new));
      arguments.add(changes.stream().mapToLong(Change::lsn).toArray());
      arguments.add(isLast);
      for (String name : columns) {
        arguments.add(changes.stream().map(each -> each.texts.get(name)).toArray(String[]::new));
      }
      database.execute(sql, arguments.toArray());
      total += changes.size();
      changes.clear();
      characters = 0;
      return total;
    }
  }
}
