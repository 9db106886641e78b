package org.outboxconnect.connect.internal.cdc;

import java.util.HashMap;
import java.util.Map;

/**
 * Reads and writes an offset. It has Debezium's format with a few more keys, so either connector
 * class can continue from the other's offset. A missing number reads as 0.
 */
record Position(Map<String, ?> offset) {

  static final Position NONE = new Position(Map.of());

  private static final String COMMIT_LSN = "lsn_commit";
  private static final String SOURCE = "outbox_source";
  private static final String SESSION = "outbox_session";
  private static final String DEBEZIUM_ROW = "lsn_events_processed";
  private static final String OWN_ROW = "outbox_row";

  /** Where the change is in the WAL. Changes arrive in commit order, so this can decrease. */
  long lsn() {
    return number("lsn");
  }

  /** Every transaction that committed before this LSN was streamed before the change. */
  long commitLsn() {
    return number(COMMIT_LSN);
  }

  long transactionId() {
    return number("txId");
  }

  long commitMicros() {
    return number("ts_usec");
  }

  /** Whether this change is {@code later}, or precedes it in the same transaction. */
  boolean isCoveredBy(Position later) {
    if (transactionId() == 0
        || transactionId() != later.transactionId()
        || commitMicros() != later.commitMicros()
        || later.isType("BEGIN")) {
      return false;
    }
    if (lsn() != later.lsn()) {
      return lsn() < later.lsn();
    }
    // A message has the LSN of its end, where the next row can start. The rows of a COPY share one
    // LSN. Two numberings may differ, so only numbers from the same one are compared.
    return isType("MESSAGE") || isRowUpTo(later, DEBEZIUM_ROW) || isRowUpTo(later, OWN_ROW);
  }

  private boolean isRowUpTo(Position later, String numbering) {
    return number(numbering) > 0
        && !later.isType("MESSAGE")
        && number(numbering) <= later.number(numbering);
  }

  /**
   * Numbers the rows of one LSN if Debezium is too old to do so. Streaming always starts at the
   * beginning of a transaction, so a row gets the same number in every session.
   *
   * @param previous the result for the preceding change of the stream
   */
  Position numberedAfter(Position previous) {
    if (offset.containsKey(DEBEZIUM_ROW) || !isType("INSERT")) {
      return this;
    }
    Map<String, Object> numbered = new HashMap<>(offset);
    numbered.put(OWN_ROW, lsn() == previous.lsn() ? previous.number(OWN_ROW) + 1 : 1);
    return new Position(numbered);
  }

  private boolean isType(String type) {
    return type.equals(offset.get("messageType"));
  }

  boolean isFromDebezium() {
    return !offset.containsKey(SOURCE);
  }

  /** Progress in another slot or publication says nothing about this one. */
  boolean isFrom(CdcConfig config) {
    return isFromDebezium() || source(config).equals(offset.get(SOURCE));
  }

  boolean isFromSession(String session) {
    return session.equals(offset.get(SESSION));
  }

  /** Returns a copy that names its origin and confirms at least {@code minimumCommitLsn}. */
  Position stamped(String source, String session, long minimumCommitLsn) {
    Map<String, Object> stamped = new HashMap<>(offset);
    stamped.put(COMMIT_LSN, Math.max(commitLsn(), minimumCommitLsn));
    stamped.put(SOURCE, source);
    stamped.put(SESSION, session);
    return new Position(stamped);
  }

  static String source(CdcConfig config) {
    return config.slot() + "/" + config.publication();
  }

  private long number(String key) {
    return offset.get(key) instanceof Number number ? number.longValue() : 0;
  }
}
