package org.outboxconnect.connect.internal.cdc.postgres;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.store.Baseline;
import org.outboxconnect.connect.internal.cdc.store.HeldState;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;
import org.outboxconnect.postgresql.internal.replication.PgOutput;
import org.outboxconnect.records.internal.header.JsonStrings;

/**
 * Calls the SQL functions for the table {@code outbox_held} of one installation, which is a schema
 * in which the outbox migrations ran. That table stores the <i>held</i> events, which the relay has
 * read from the slot but cannot send yet. A held event is <i>parked</i> if it has itself failed, as
 * opposed to waiting for another event or for its topic.
 *
 * <p>In the SQL functions, an event's sequence number is named {@code place}.
 */
record PostgresHeldStore(CdcConnection database, String installation, String slot, String session)
    implements HeldStore {

  private static final int PAGE_ROWS = 1_024;
  private static final long PAGE_BYTES = 8 << 20;
  private static final int AGGREGATES_PER_QUERY = 20_000;

  /**
   * A change to one held event, in the form that {@code outbox_cdc_held_outcomes} takes.
   *
   * @param outcome what happened to the held event. The value {@code delivered} means that Kafka
   *     has acknowledged the event, so its row is deleted. The value {@code refused} means that the
   *     event has caused the task to fail, so the event is parked. Any other value is the lowercase
   *     name of the event's new {@link HeldState}
   */
  private record Outcome(long place, String outcome, String topic, @Nullable String reason) {}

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
  public List<Discard> discards(List<UUID> ids) throws SQLException {
    return database.query(
        "SELECT * FROM " + installation + ".outbox_cdc_discards_of(?::text, ?::text[]::uuid[])",
        row -> new Discard(row.getLong(1), row.getObject(2, UUID.class), row.getString(3)),
        slot,
        ids.stream().map(UUID::toString).toArray(String[]::new));
  }

  @Override
  public List<Long> retried(long firstSequence, long lastSequence) throws SQLException {
    return database.query(
        "SELECT " + installation + ".outbox_cdc_retried(?::text, ?, ?)",
        row -> row.getLong(1),
        slot,
        firstSequence,
        lastSequence);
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
  public long append(List<NewRow> rows) throws SQLException {
    StringBuilder json = new StringBuilder("[");
    for (NewRow row : rows) {
      write(row, json.length() == 1 ? json : json.append(','));
    }
    return database.oneDurably(
        installation + ".outbox_cdc_hold(?::text, ?::uuid, ?::jsonb)",
        placeBefore -> placeBefore.getLong(1) + 1,
        slot,
        session,
        json.append(']').toString());
  }

  @Override
  public void sort(Baseline baseline) throws SQLException {
    // It can read many held events, and so take longer than the usual timeout.
    database.whileDecoding(() ->
        database.query(
            "SELECT %s.outbox_cdc_sort_held(?::text, ?::uuid, ?::regclass, ?)"
                .formatted(installation),
            row -> true,
            slot,
            session,
            baseline.outbox().quotedName(),
            baseline.position()));
  }

  @Override
  public long lastSequence() throws SQLException {
    return database.one(
        "SELECT " + installation + ".outbox_cdc_hold(?::text, ?::uuid, '[]'::jsonb)",
        row -> row.getLong(1),
        slot,
        session);
  }

  private static void write(NewRow row, StringBuilder json) {
    json.append("{\"id\":\"").append(row.id()).append("\",\"hash\":").append(row.aggregate());
    if (row.lsn() != 0) {
      json.append(",\"lsn\":\"").append(PgOutput.lsnText(row.lsn())).append('"');
    }
    json.append(",\"position\":").append(row.rowPosition());
    json.append(",\"unless_discarded\":true");
    if (row.commitMicros() != 0) {
      json.append(",\"micros\":").append(row.commitMicros());
    }
    JsonStrings.string(json.append(",\"table_name\":"), row.table());
    JsonStrings.string(json.append(",\"topic\":"), row.topic());
    JsonStrings.string(json.append(",\"state\":"), nameOf(row.reason().state()));
    JsonStrings.string(json.append(",\"reason\":"), row.reason().rule());
    JsonStrings.array(json.append(",\"names\":"), row.columns().names());
    JsonStrings.array(json.append(",\"types\":"), row.columns().types());
    JsonStrings.array(json.append(",\"texts\":"), row.columns().texts()).append('}');
  }

  @Override
  public List<Row> page(long afterSequence) throws SQLException {
    return database.query(
        "SELECT * FROM " + installation + ".outbox_cdc_held_page(?::text, ?, ?, ?)",
        PostgresHeldStore::rowOf,
        slot,
        afterSequence,
        PAGE_ROWS,
        PAGE_BYTES);
  }

  @Override
  public List<Failed> failed() throws SQLException {
    return database.query(
        "SELECT * FROM " + installation + ".outbox_cdc_failed_events(?::text)",
        row -> new Failed(row.getLong(1), row.getLong(2), row.getString(3), row.getInt(4)),
        slot);
  }

  @Override
  public Optional<Row> parked(long sequence) throws SQLException {
    return database.unlessLocked(() -> readParked(sequence)).orElse(Optional.empty());
  }

  private Optional<Row> readParked(long sequence) throws SQLException {
    return database
        .query(
            "SELECT * FROM " + installation + ".outbox_cdc_parked_event(?::text, ?::bigint)",
            PostgresHeldStore::rowOf,
            slot,
            sequence)
        .stream()
        .findFirst();
  }

  private static Row rowOf(ResultSet row) throws SQLException {
    return new Row(
        row.getLong(1),
        row.getBoolean(2),
        row.getLong(3),
        row.getString(4),
        HeldState.valueOf(row.getString(5).toUpperCase(Locale.ROOT)),
        row.getString(6),
        row.getString(7),
        row.getArray(8) == null
            ? null
            : new Columns(texts(row, 8), texts(row, 9), new ArrayList<>(texts(row, 10))));
  }

  @Override
  public void update(List<Update> updates) throws SQLException {
    record(
        updates.stream()
            .map(row ->
                new Outcome(
                    row.sequence(), nameOf(row.reason().state()), row.topic(), row.reason().rule()))
            .toList());
  }

  @Override
  public void parkRefused(long sequence, String topic, String cause) throws SQLException {
    record(List.of(new Outcome(sequence, "refused", topic, cause)));
  }

  @Override
  public void delete(List<Long> sequences) throws SQLException {
    record(sequences.stream().map(place -> new Outcome(place, "delivered", "", null)).toList());
  }

  private void record(List<Outcome> outcomes) throws SQLException {
    if (!outcomes.isEmpty()) {
      database.run(
          "SELECT "
              + installation
              + ".outbox_cdc_held_outcomes(?::text, ?::bigint[], ?::text[], ?::text[], ?::text[])",
          slot,
          outcomes.stream().mapToLong(Outcome::place).toArray(),
          outcomes.stream().map(Outcome::outcome).toArray(String[]::new),
          outcomes.stream().map(Outcome::topic).toArray(String[]::new),
          outcomes.stream().map(Outcome::reason).toArray(String[]::new));
    }
  }

  private static String nameOf(HeldState state) {
    return state.name().toLowerCase(Locale.ROOT);
  }

  private static List<String> texts(ResultSet row, int column) throws SQLException {
    return Arrays.asList((String[]) row.getArray(column).getArray());
  }
}
