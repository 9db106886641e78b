package org.outboxconnect.schema.internal.admin;

import java.sql.SQLException;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.storeadmin.internal.Replays;

/**
 * Calls the SQL functions that replay the events of one outbox, which means sending published
 * events again.
 */
public record PostgresReplays(PostgresClient database, String table) implements Replays {

  /** The leading parameters of outbox_replay_events and outbox_replay_start. */
  private static final String SELECTION =
      "?::uuid[], ?::text, ?::text, ?::text, ?::timestamptz, ?::timestamptz, ?::regclass";

  private static final String EVENTS = "outbox_replay_events(" + SELECTION + ")";

  private static final String RUNS =
      "SELECT id, state, label, for_consumer, events, sent, started_at FROM outbox_replays"
          + " WHERE outbox_table = ?::regclass AND %s ORDER BY started_at DESC LIMIT 1";

  private static final String IF_RUNNING =
      " FROM outbox_replays WHERE id = ?::uuid AND state = 'running'";

  @Override
  public Optional<Run> running() {
    return find("state = 'running'", table);
  }

  @Override
  public Optional<Run> latest(String label, @Nullable String consumer) {
    return find("label = ? AND for_consumer IS NOT DISTINCT FROM ?::text", table, label, consumer);
  }

  private Run get(@Nullable String id) {
    return find("id = ?::uuid", table, id).orElseThrow();
  }

  private Optional<Run> find(String condition, @Nullable Object... arguments) {
    Queries.RowMapper<Run> run =
        row ->
            new Run(
                row.getString(1),
                row.getString(2),
                row.getString(3),
                row.getString(4),
                row.getLong(5),
                row.getLong(6),
                row.getTimestamp(7).toInstant());
    return database.call(() -> database.query(RUNS.formatted(condition), run, arguments)).stream()
        .findFirst();
  }

  @Override
  public Prepared prepare(
      OutboxAdmin.Selection selection, String label, @Nullable String consumer, boolean again) {
    return database.call(() -> prepare(selection, label, consumer));
  }

  private Prepared prepare(OutboxAdmin.Selection selection, String label, @Nullable String consumer)
      throws SQLException {
    @Nullable Object[] events = arguments(selection);
    Map<String, Long> counts = new TreeMap<>();
    database
        .query(
            "SELECT event_aggregate_type, count(*) FROM " + EVENTS + " GROUP BY 1",
            row -> Map.entry(row.getString(1), row.getLong(2)),
            events)
        .forEach(count -> counts.put(count.getKey(), count.getValue()));
    @Nullable Object[] start =
        Stream.concat(Arrays.stream(events), Stream.of(consumer, label)).toArray();
    return new Prepared(
        counts,
        selection.ids() == null ? discarded(events) : 0,
        0,
        () ->
            get(
                database
                    .call(() ->
                        database.query(
                            "SELECT outbox_replay_start(" + SELECTION + ", ?::text, ?::text)",
                            row -> row.getString(1),
                            start))
                    .get(0)));
  }

  /**
   * Returns the arguments for {@link #SELECTION}. A selection without an end time ends now, so that
   * it does not grow between counting its events and starting the replay.
   */
  private @Nullable Object[] arguments(OutboxAdmin.Selection events) throws SQLException {
    return new @Nullable Object[] {
      events.ids() == null ? null : events.ids().toArray(String[]::new),
      events.aggregateType(),
      events.aggregateId(),
      events.eventType(),
      events.since() == null ? null : events.since().toString(),
      events.until() == null ? database.text("SELECT now()") : events.until().toString(),
      table
    };
  }

  /** Counts the discarded events that match a selection. */
  private long discarded(@Nullable Object[] events) throws SQLException {
    @Nullable Object[] byTheirIds = events.clone();
    byTheirIds[0] = table;
    return database.number(
        "SELECT count(*) FROM "
            + EVENTS.replace(
                "?::uuid[]",
                "ARRAY(SELECT id FROM outbox_discarded WHERE outbox_table = ?::regclass)"),
        byTheirIds);
  }

  /**
   * Counts the selected events that have a binary payload or are tombstones. If the selection is
   * null, this method counts such events among the events that a replay has queued but not sent
   * yet.
   */
  public long countBinary(OutboxAdmin.@Nullable Selection selection) throws SQLException {
    String sql =
        "SELECT count(*) FROM %s WHERE jsonb_exists(headers, '%s') AND (id, created_at) IN "
            .formatted(table, PayloadFormat.MARKER);
    return selection == null
        ? database.number(
            sql
                + "(SELECT id, created_at FROM outbox_replay_queue WHERE outbox_table = ?::regclass)",
            table)
        : database.number(
            sql + "(SELECT event_id, event_time FROM " + EVENTS + ")", arguments(selection));
  }

  @Override
  public Optional<Integer> rate(Run run) {
    return database.call(() ->
        Optional.ofNullable(database.text("SELECT rate" + IF_RUNNING, run.id()))
            .map(Integer::valueOf));
  }

  @Override
  public void recordRate(Run run, int rate) {
    database.call(() ->
        database.execute("UPDATE outbox_replays SET rate = ? WHERE id = ?::uuid", rate, run.id()));
  }

  @Override
  public Run advance(Run run, int limit) {
    database.call(() ->
        database.execute(
            "SELECT outbox_replay_step(?, outbox_table)" + IF_RUNNING, limit, run.id()));
    return get(run.id());
  }

  @Override
  public Run cancel(Run run) {
    database.call(
        () -> database.execute("SELECT outbox_replay_cancel(outbox_table)" + IF_RUNNING, run.id()));
    return get(run.id());
  }
}
