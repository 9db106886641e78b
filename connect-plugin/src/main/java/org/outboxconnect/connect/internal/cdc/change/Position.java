package org.outboxconnect.connect.internal.cdc.change;

import java.util.AbstractMap;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;

/**
 * The position of a change in the slot's stream. A change is an inserted row. A position can also
 * be {@linkplain #idle idle}, which means that it lies between transactions.
 *
 * <p>A position is also a map, which serves as the Connect offset of the change's record. The map's
 * entries are created only on demand, because Connect reads the offsets of only a few records. When
 * a position is created from an offset, a missing numeric entry is read as 0.
 *
 * <p>The offset has Debezium's format with a few more keys.
 *
 * <p>An LSN alone does not identify a change, because several changes of a transaction can share an
 * LSN. A row's LSN is the start of its WAL record, and the rows that a {@code COPY} inserts can
 * share one WAL record. A position therefore also counts the rows of its LSN.
 */
public final class Position extends AbstractMap<String, Object> {

  public static final Position NONE = of(Map.of());

  private static final String INSERT = "INSERT";
  private static final String LSN = "lsn";
  private static final String COMMIT_LSN = "lsn_commit";
  private static final String TRANSACTION = "txId";
  private static final String MICROS = "ts_usec";
  private static final String TYPE = "messageType";
  private static final String SOURCE = "outbox_source";
  private static final String SESSION = "outbox_session";
  private static final String DEBEZIUM_ROW = "lsn_events_processed";
  private static final String OWN_ROW = "outbox_row";
  private static final String EVENT_TRANSACTION = "outbox_event_tx";
  private static final String EVENT_MICROS = "outbox_event_usec";
  private static final String EVENT_COMMIT_LSN = "outbox_event_lsn_commit";

  /**
   * Identifies the {@code Session} that has read a change. A session lasts for one connection to
   * the slot.
   *
   * @param source the slot and the publication
   * @param startLsn where the slot was when the session began
   */
  public record Origin(String source, String session, long startLsn) {}

  /**
   * The transaction of a change.
   *
   * @param id the transaction ID; 0 for a record that does not come from the slot
   * @param previousCommit an LSN up to which the stream is complete. Every transaction that
   *     committed before that LSN was streamed before this transaction.
   */
  private record Transaction(long id, long commitMicros, long previousCommit) {}

  /** The offset that Debezium has supplied or that Connect has stored. */
  private final Map<String, ?> given;

  private final Transaction transaction;
  private final long lsn;
  private final @Nullable Object type;

  /**
   * The number of the transaction's rows with this LSN that have been streamed, up to and including
   * this change.
   */
  private final long rows;

  private final @Nullable Origin origin;
  private volatile Map<String, Long> gap = Map.of();
  private volatile @Nullable Set<Map.Entry<String, Object>> entries;

  private Position(
      Map<String, ?> given,
      Transaction transaction,
      long lsn,
      @Nullable Object type,
      long rows,
      @Nullable Origin origin) {
    this.given = given;
    this.transaction = transaction;
    this.lsn = lsn;
    this.type = type;
    this.rows = rows;
    this.origin = origin;
  }

  /** Reads a stored offset. */
  public static Position of(Map<String, ?> offset) {
    return new Position(
        offset,
        transactionOf(offset),
        number(offset, LSN),
        offset.get(TYPE),
        number(offset, OWN_ROW),
        null);
  }

  /**
   * Returns the position of a heartbeat, which lies at the origin's start. Debezium reads its
   * offset as the end of a transaction.
   *
   * @param micros a time before which every committed event has been streamed
   * @param lastEvent the last event before the position, or {@link #NONE}
   */
  public static Position idle(Origin origin, long micros, Position lastEvent) {
    Map<String, Object> offset = new HashMap<>();
    offset.put(LSN, origin.startLsn);
    offset.put("lsn_proc", origin.startLsn);
    offset.put(TYPE, "COMMIT");
    offset.put(MICROS, Math.max(micros, lastEvent.commitMicros()));
    offset.put(EVENT_TRANSACTION, lastEvent.transactionId());
    offset.put(EVENT_MICROS, lastEvent.commitMicros());
    offset.put(EVENT_COMMIT_LSN, lastEvent.commitLsn());
    return new Position(offset, transactionOf(offset), origin.startLsn, "COMMIT", 0, origin);
  }

  /** Returns an idle position that follows every event before an LSN and a time. */
  public static Position after(long lsn, long micros, CdcConfig config) {
    return idle(new Origin(source(config), "", lsn), micros, NONE);
  }

  /** Whether {@link #idle} has created the position, so that it names no transaction of its own. */
  public boolean isIdle() {
    return given.containsKey(EVENT_TRANSACTION);
  }

  /** Returns the transaction of the last event before an idle position, as a position. */
  public Position lastEvent() {
    return of(
        Map.of(
            TRANSACTION, number(given, EVENT_TRANSACTION),
            MICROS, number(given, EVENT_MICROS),
            COMMIT_LSN, number(given, EVENT_COMMIT_LSN)));
  }

  /** The position of a record that a stream has returned. */
  public static Position of(SourceRecord record) {
    return (Position) record.sourceOffset();
  }

  /**
   * Returns the position of the next change, given the offset that Debezium has supplied for it.
   * Rows that share an LSN are numbered. Streaming always starts at the beginning of a transaction,
   * so a row gets the same number each time the slot delivers it.
   */
  public Position next(Map<String, ?> offset, Origin reader) {
    Transaction within = transactionOf(offset);
    long changeLsn = number(offset, LSN);
    Object changeType = offset.get(TYPE);
    long earlierRows = lsn == changeLsn && isIn(within) ? rows : 0;
    long row = INSERT.equals(changeType) ? earlierRows + 1 : earlierRows;
    return new Position(offset, within, changeLsn, changeType, row, reader);
  }

  private static Transaction transactionOf(Map<String, ?> offset) {
    return new Transaction(
        number(offset, TRANSACTION), number(offset, MICROS), number(offset, COMMIT_LSN));
  }

  private static long number(Map<String, ?> offset, String key) {
    return offset.get(key) instanceof Number number ? number.longValue() : 0;
  }

  /**
   * Where the change is in the WAL. Changes arrive in commit order instead of WAL order, so a
   * change can have a lower LSN than the previous change.
   */
  public long lsn() {
    return lsn;
  }

  /**
   * Returns the LSN that can be confirmed to the slot once this change has been delivered. Every
   * transaction that committed before that LSN was streamed before this change.
   */
  public long commitLsn() {
    return Math.max(transaction.previousCommit, origin == null ? 0 : origin.startLsn);
  }

  public long transactionId() {
    return transaction.id;
  }

  public long commitMicros() {
    return transaction.commitMicros;
  }

  /** The change's number among the rows that share its LSN, or 0 if that is unknown. */
  public long row() {
    return rows;
  }

  /**
   * Whether this position is the same as the position {@code later}, or precedes that position in
   * the same transaction. The relay uses this method to skip the changes that it has already
   * delivered.
   */
  public boolean isCoveredBy(Position later) {
    if (!isIn(later.transaction) || "BEGIN".equals(later.type)) {
      return false;
    } else if (lsn != later.lsn) {
      return lsn < later.lsn;
    } else if (later.rows > 0) {
      return rows <= later.rows;
    }
    // The later offset was written by Debezium's own connector. Older versions of Debezium do not
    // number the rows of an LSN, but their offset covers at least the first row.
    return INSERT.equals(later.type) && rows <= Math.max(1, number(later.given, DEBEZIUM_ROW));
  }

  private boolean isIn(Transaction other) {
    return transaction.id != 0
        && transaction.id == other.id
        && transaction.commitMicros == other.commitMicros;
  }

  /**
   * Adds the entries of a possible gap to the offset. Call this method before Connect gets the
   * record.
   */
  public void keepGap(Map<String, Long> entriesOfGap) {
    gap = entriesOfGap;
    entries = null;
  }

  /** Whether this change belongs to the same transaction as the other. */
  public boolean sharesTransactionWith(Position other) {
    return isIn(other.transaction);
  }

  /** Whether the offset is that of a logical decoding message, which the connector omits. */
  public boolean isMessage() {
    return "MESSAGE".equals(type);
  }

  public boolean isFromDebezium() {
    return !containsKey(SOURCE);
  }

  /**
   * Whether the offset comes from this connector's slot and publication, or from Debezium, whose
   * offsets name neither. An offset from another slot or publication does not show which events
   * this connector has delivered.
   */
  public boolean isFrom(CdcConfig config) {
    return isFromDebezium() || source(config).equals(get(SOURCE));
  }

  public boolean isFromSession(String session) {
    return session.equals(get(SESSION));
  }

  public static String source(CdcConfig config) {
    return config.slot() + "/" + config.publication();
  }

  @Override
  public Set<Map.Entry<String, Object>> entrySet() {
    Set<Map.Entry<String, Object>> known = entries;
    if (known == null) {
      known = Collections.unmodifiableMap(toMap()).entrySet();
      entries = known;
    }
    return known;
  }

  /**
   * Hashes the position without creating the map's entries, because Connect hashes every record and
   * its offset when exactly-once support is enabled.
   *
   * <p>Two equal positions have equal hashes. However, a map of another class with the same entries
   * has a different hash, which breaks the contract of {@code Map}. That is harmless, because the
   * task's records contain no such map.
   */
  @Override
  public int hashCode() {
    return 31 * Long.hashCode(lsn) + Long.hashCode(rows);
  }

  private Map<String, Object> toMap() {
    Map<String, Object> offset = new HashMap<>(given);
    if (origin != null) {
      offset.putAll(
          Map.of(COMMIT_LSN, commitLsn(), SOURCE, origin.source, SESSION, origin.session));
    }
    if (rows > 0) {
      offset.put(OWN_ROW, rows);
    }
    offset.putAll(gap);
    return offset;
  }
}
