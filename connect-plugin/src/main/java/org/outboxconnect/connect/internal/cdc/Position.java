package org.outboxconnect.connect.internal.cdc;

import java.util.HashMap;
import java.util.Map;

/**
 * Reads and writes an offset. It has Debezium's format with two more keys, so either connector
 * class can continue from the other's offset. A missing number reads as 0.
 */
record Position(Map<String, ?> offset) {

  static final Position NONE = new Position(Map.of());

  private static final String COMMIT_LSN = "lsn_commit";
  private static final String SOURCE = "outbox_source";
  private static final String SESSION = "outbox_session";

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
    // LSN, and only newer versions of Debezium number them.
    return isType("MESSAGE") || (rowNumber() > 0 && rowNumber() <= later.rowNumber());
  }

  private long rowNumber() {
    return isType("MESSAGE") ? 0 : number("lsn_events_processed");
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
