package org.outboxconnect.operations.internal.replay;

import static java.util.Objects.requireNonNull;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.operations.internal.server.PostgresDatabase;

/** The replay functions of one outbox. */
record Replays(PostgresDatabase database, String table) {

  /** A row of outbox_replays. */
  record Replay(
      String id,
      String state,
      @Nullable String selection,
      @Nullable String forConsumer,
      long events,
      long sent,
      Instant startedAt) {}

  /** The selected events of one aggregate type. */
  record Count(String aggregateType, long events) {}

  private static final String REPLAYS =
      "SELECT id, state, label, for_consumer, events, sent, started_at FROM outbox_replays"
          + " WHERE outbox_table = ?::regclass AND %s ORDER BY started_at DESC LIMIT 1";

  private static final String BINARY =
      "SELECT count(*) FROM %s WHERE (id, created_at) IN (SELECT %s) AND jsonb_exists(headers, '"
          + PayloadFormat.MARKER
          + "')";

  Instant now() throws SQLException {
    return database.query("SELECT now()", row -> row.getTimestamp(1).toInstant()).get(0);
  }

  Optional<Replay> running() throws SQLException {
    return find("state = 'running'", table);
  }

  /** The latest replay with this selection and consumer. */
  Optional<Replay> latest(String label, @Nullable String consumer) throws SQLException {
    return find("label = ? AND for_consumer IS NOT DISTINCT FROM ?::text", table, label, consumer);
  }

  Replay get(String id) throws SQLException {
    return find("id = ?::uuid", table, id).orElseThrow();
  }

  private Optional<Replay> find(String condition, @Nullable Object... arguments)
      throws SQLException {
    return database.query(REPLAYS.formatted(condition), Replays::read, arguments).stream()
        .findFirst();
  }

  private static Replay read(ResultSet row) throws SQLException {
    return new Replay(
        row.getString(1),
        row.getString(2),
        row.getString(3),
        row.getString(4),
        row.getLong(5),
        row.getLong(6),
        row.getTimestamp(7).toInstant());
  }

  @Nullable String obstacle() throws SQLException {
    return database.text("SELECT outbox_replay_obstacle(?::regclass)", table);
  }

  List<Count> count(Selection.Resolved selection) throws SQLException {
    return database.query(
        "SELECT event_aggregate_type, count(*) FROM outbox_replay_events(%s, ?::regclass) GROUP BY 1"
            .formatted(Selection.PARAMETERS),
        row -> new Count(row.getString(1), row.getLong(2)),
        arguments(selection, table));
  }

  /** The number of selected events that have a binary payload or are tombstones. */
  long countBinary(Selection.Resolved selection) throws SQLException {
    return database.number(
        BINARY.formatted(
            table,
            "event_id, event_time FROM outbox_replay_events(%s, ?::regclass)"
                .formatted(Selection.PARAMETERS)),
        arguments(selection, table));
  }

  /** The same for the unsent events of the running replay. */
  long countBinary() throws SQLException {
    return database.number(
        BINARY.formatted(
            table, "id, created_at FROM outbox_replay_queue WHERE outbox_table = ?::regclass"),
        table);
  }

  Replay start(Selection.Resolved selection, @Nullable String consumer, String label)
      throws SQLException {
    String sql = "SELECT outbox_replay_start(%s, ?::regclass, ?::text, ?::text)";
    return get(
        requireNonNull(
            database.text(
                sql.formatted(Selection.PARAMETERS),
                arguments(selection, table, consumer, label))));
  }

  private static @Nullable Object[] arguments(
      Selection.Resolved selection, @Nullable Object... more) {
    List<@Nullable Object> all = new ArrayList<>(selection.arguments());
    all.addAll(Arrays.asList(more));
    return all.toArray();
  }

  /** Returns 0 once this replay has ended, even if another one has started since. */
  long step(Replay replay, int batch) throws SQLException {
    return database.number(
        "SELECT outbox_replay_step(?, outbox_table) FROM outbox_replays WHERE id = ?::uuid AND state = 'running'",
        batch,
        replay.id());
  }

  void cancel(Replay replay) throws SQLException {
    database.execute(
        "SELECT outbox_replay_cancel(outbox_table) FROM outbox_replays WHERE id = ?::uuid AND state = 'running'",
        replay.id());
  }
}
