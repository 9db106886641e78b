package org.outboxconnect.connect.internal.cdc.postgres;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.store.HeldState;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;

/**
 * Calls the SQL functions for the table {@code outbox_held} of one installation, which is a schema
 * in which the outbox migrations ran.
 */
record PostgresHeldStore(CdcConnection database, String installation, String slot)
    implements HeldStore {

  private static final int PAGE_ROWS = 1_024;
  private static final int AGGREGATES_PER_QUERY = 20_000;

  /**
   * A change to one held event, in the form that {@code outbox_cdc_held_results} takes.
   *
   * @param outcome what happened to the held event. The value {@code delivered} means that Kafka
   *     has acknowledged the event, so its row is settled. The value {@code refused} means that the
   *     event has caused the task to fail, so the event is parked. Any other value is the lowercase
   *     name of the event's new {@link HeldState}
   */
  private record Outcome(RowKey key, String outcome, String topic, @Nullable String reason) {}

  static List<Long> aggregates(
      CdcConnection database, String installation, String slot, long least, int limit)
      throws SQLException {
    return database.query(
        "SELECT " + installation + ".outbox_cdc_held_aggregates(?::text, ?, ?)",
        row -> row.getLong(1),
        slot,
        least,
        limit);
  }

  @Override
  public List<Long> aggregatesAfter(@Nullable Long after) throws SQLException {
    if (after != null && after == Long.MAX_VALUE) {
      return List.of();
    }
    long least = after == null ? Long.MIN_VALUE : after + 1;
    return aggregates(database, installation, slot, least, AGGREGATES_PER_QUERY);
  }

  @Override
  public List<Long> heldAmong(long[] aggregates) throws SQLException {
    return database.query(
        "SELECT " + installation + ".outbox_cdc_held_among(?::text, ?::bigint[])",
        row -> row.getLong(1),
        slot,
        aggregates);
  }

  @Override
  public Optional<OperatorChanges> operatorChanges(long knownCount) throws SQLException {
    return knownCount < 0
        ? readOperatorChanges(knownCount)
        : database.unlessLocked(() -> readOperatorChanges(knownCount)).orElse(Optional.empty());
  }

  private Optional<OperatorChanges> readOperatorChanges(long knownCount) throws SQLException {
    return database
        .query(
            "SELECT * FROM " + installation + ".outbox_cdc_held_changes(?::text, ?)",
            row -> new OperatorChanges(row.getLong(1), texts(row, 2), texts(row, 3)),
            slot,
            knownCount)
        .stream()
        .findFirst();
  }

  @Override
  public void add(List<NewRow> rows) throws SQLException {
    List<RowKey> keys = rows.stream().map(NewRow::key).toList();
    database.run(
        "SELECT %s.outbox_cdc_list_held(?::text, ?::oid::regclass, ?::bigint[], ?::uuid[], ?::bigint[], ?::text[], ?::text[], ?::text[])"
            .formatted(installation),
        slot,
        keys.get(0).outbox(),
        CdcConnection.positionsOf(keys),
        database.idsOf(keys),
        rows.stream().mapToLong(NewRow::aggregate).toArray(),
        rows.stream().map(NewRow::topic).toArray(String[]::new),
        rows.stream().map(row -> nameOf(row.reason().state())).toArray(String[]::new),
        rows.stream().map(row -> row.reason().rule()).toArray(String[]::new));
  }

  @Override
  public List<Entry> page(RowKey after) throws SQLException {
    return database.query(
        "SELECT * FROM "
            + installation
            + ".outbox_cdc_next_held(?::text, ?::oid::regclass, ?::bigint, ?::integer)",
        row ->
            new Entry(
                keyOf(row),
                row.getLong(4),
                row.getString(5),
                HeldState.valueOf(row.getString(6).toUpperCase(Locale.ROOT)),
                row.getBoolean(7),
                row.getBoolean(8)),
        slot,
        after.outbox(),
        after.position(),
        PAGE_ROWS);
  }

  @Override
  public List<Failed> failed() throws SQLException {
    return database.query(
        "SELECT * FROM " + installation + ".outbox_cdc_refused_events(?::text) ORDER BY 1, 2",
        row ->
            new Failed(
                keyOf(row), row.getLong(4), row.getString(5), row.getInt(6), row.getBoolean(7)),
        slot);
  }

  private static RowKey keyOf(ResultSet row) throws SQLException {
    return new RowKey(row.getLong(1), row.getLong(2), row.getString(3));
  }

  @Override
  public void update(List<Update> updates) throws SQLException {
    record(
        updates.stream()
            .map(row ->
                new Outcome(
                    row.key(), nameOf(row.reason().state()), row.topic(), row.reason().rule()))
            .toList());
  }

  @Override
  public void parkRefused(RowKey key, String topic, String cause) throws SQLException {
    record(List.of(new Outcome(key, "refused", topic, cause)));
  }

  @Override
  public void delete(List<RowKey> keys) throws SQLException {
    record(keys.stream().map(key -> new Outcome(key, "delivered", "", null)).toList());
  }

  private void record(List<Outcome> outcomes) throws SQLException {
    if (outcomes.isEmpty()) {
      return;
    }
    List<RowKey> keys = outcomes.stream().map(Outcome::key).toList();
    database.inTransaction(
        "local",
        () ->
            database.one(
                "SELECT %s.outbox_cdc_held_results(?::text, ?::oid::regclass, ?::bigint[], ?::uuid[], ?::text[], ?::text[], ?::text[])"
                    .formatted(installation),
                row -> true,
                slot,
                keys.get(0).outbox(),
                CdcConnection.positionsOf(keys),
                database.idsOf(keys),
                outcomes.stream().map(Outcome::outcome).toArray(String[]::new),
                outcomes.stream().map(Outcome::topic).toArray(String[]::new),
                outcomes.stream().map(Outcome::reason).toArray(String[]::new)));
  }

  private static String nameOf(HeldState state) {
    return state.name().toLowerCase(Locale.ROOT);
  }

  private static List<String> texts(ResultSet row, int column) throws SQLException {
    return Arrays.asList((String[]) row.getArray(column).getArray());
  }
}
