package org.outboxconnect.connect.internal.cdc;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * The changes that {@code outboxctl spill} has moved from a slot to {@code outbox_held}. They
 * precede the slot's, and like those they are given up only from the front.
 */
final class SpillTable {

  private static final int PAGE_ROWS = 2_048;
  private static final long PAGE_BYTES = 8 << 20;
  private static final Duration STANDBY_WAIT = Duration.ofSeconds(5);

  /**
   * A spilled change.
   *
   * @param relation null for a logical decoding message
   * @param change null for a heartbeat
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Row(
      long place,
      long lsn,
      Position.Transaction transaction,
      byte @Nullable [] relation,
      byte @Nullable [] change) {}

  /**
   * @param isOffsetStale whether a session has found spilled changes beside the stored offset
   */
  private record State(
      String home, boolean isOffsetStale, long inheritedUntil, Position lastSpilled) {}

  private final CdcConnection database;
  private final String slot;
  private final String session;
  private final State state;
  private long deletedUntil = Long.MIN_VALUE;

  private SpillTable(CdcConnection database, String slot, String session, State state) {
    this.database = database;
    this.slot = slot;
    this.session = session;
    this.state = state;
  }

  /**
   * Tells each installation whether it may spill the slot.
   *
   * @param session becomes the only reader; null changes no reader
   * @return empty if the schema is older than V19
   */
  static Optional<SpillTable> declare(
      CdcConnection database,
      CdcConfig config,
      Findings findings,
      @Nullable String session,
      Position stored)
      throws SQLException {
    String obstacle =
        findings.activeHomes.size() > 1
            ? "the outboxes of several schemas with their own migrations share it"
            : DirectSettings.spillObstacle(config, database);
    State chosen = null;
    for (String home : database.homesWith("outbox_cdc_spill_reader")) {
      if (findings.activeHomes.contains(home)) {
        State state =
            database.one(
                "SELECT * FROM %s.outbox_cdc_spill_reader(?::text, nullif(?, '')::uuid, nullif(?::text, ''), ?)"
                    .formatted(home),
                row ->
                    new State(
                        home,
                        row.getBoolean(1),
                        row.getLong(2),
                        Position.endOf(row.getLong(4), row.getLong(5), row.getLong(3))),
                config.slot(),
                session == null ? "" : session,
                obstacle,
                stored.commitMicros());
        chosen = chosen == null || state.isOffsetStale ? state : chosen;
      }
    }
    return Optional.ofNullable(chosen)
        .map(state -> new SpillTable(database, config.slot(), String.valueOf(session), state));
  }

  /**
   * Does what {@link Slot#resume} does, for the table and the slot together.
   *
   * @param sent the last position that this task has had acknowledged
   */
  Position resume(Slot source, CdcConfig config, Position stored, Position sent)
      throws SQLException {
    Position lastSpilled = state.lastSpilled;
    // The spill was interrupted before it had confirmed, or a crash has undone that.
    if (lastSpilled.commitLsn() > source.idlePosition()
        && source.provablyHas(lastSpilled)
        && hasReachedStandbys()) {
      source.advanceTo(lastSpilled);
    }
    if (!state.isOffsetStale) {
      return source.resume(stored);
    } else if (deleteBefore(sent)) {
      return sent;
    }
    // An offset in the slot does not prove that the spilled changes were sent. And once they are
    // repeated, all that follow them must be, or held events would change places.
    return stored.isFrom(config) && deleteBefore(stored) ? stored : Position.NONE;
  }

  /** Whether a change was spilled before the database moved to this cluster. */
  boolean isInherited(Row row) {
    return row.place <= state.inheritedUntil;
  }

  /** If not, the slot keeps its position, which only causes duplicates. */
  private boolean hasReachedStandbys() throws SQLException {
    String lsn = database.flushedLsn();
    long deadline = System.nanoTime() + STANDBY_WAIT.toNanos();
    while (database.standbyBehind(state.home, slot, lsn).isPresent()) {
      if (System.nanoTime() - deadline > 0) {
        return false;
      }
      LockSupport.parkNanos(STANDBY_WAIT.toNanos() / 100);
    }
    return true;
  }

  /** Returns false unless the transaction of this position is among the spilled ones. */
  private boolean deleteBefore(Position delivered) throws SQLException {
    long place =
        delivered.transactionId() == 0
            ? 0
            : database.one(
                "SELECT " + state.home + ".outbox_cdc_spilled_place(?::text, ?, ?)",
                row -> row.getLong(1),
                slot,
                delivered.transactionId() & 0xFFFF_FFFFL,
                delivered.commitMicros());
    if (place != 0) {
      database.whileDecoding(() -> delete(place - 1));
    }
    return place != 0;
  }

  /** Throws if a spill has run since the session began. */
  List<Row> page(long afterPlace) throws SQLException {
    return database.query(
        "SELECT * FROM " + state.home + ".outbox_cdc_spilled_page(?::text, ?::uuid, ?, ?, ?)",
        row ->
            new Row(
                row.getLong(1),
                row.getLong(2),
                new Position.Transaction(row.getLong(3), row.getLong(4), 0),
                row.getBytes(5),
                row.getBytes(6)),
        slot,
        session,
        Math.max(afterPlace, deletedUntil),
        PAGE_ROWS,
        PAGE_BYTES);
  }

  /** Deletes the changes up to a place, and returns the number of events among them. */
  long delete(long place) throws SQLException {
    long[] result =
        database.one(
            "SELECT * FROM " + state.home + ".outbox_cdc_spilled_delete(?::text, ?, ?)",
            row -> new long[] {row.getLong(1), row.getLong(2)},
            slot,
            deletedUntil,
            place);
    deletedUntil = result[0];
    return result[1];
  }
}
