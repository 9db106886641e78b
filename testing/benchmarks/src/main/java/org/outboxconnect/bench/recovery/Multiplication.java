package org.outboxconnect.bench.recovery;

import java.sql.SQLException;

/** Repeats the events that the relay has held, each time with a new ID, sequence and LSN. */
final class Multiplication {

  private static final String INSERT =
"""
, places AS (UPDATE outbox_held_slots SET last_place = last_place + :count RETURNING last_place - :count AS previous)
INSERT INTO outbox_held (slot_name, place, outbox_table, event_id, lsn, committed_at, aggregate_hash, topic, state,
  attempts, column_names, column_types, column_texts, bytes)
SELECT slot_name, (TABLE places) + step + 1, outbox_table, new_id::uuid, pg_current_wal_insert_lsn(), now(),
  aggregate_hash, topic, 'queued', 0, column_names, column_types,
  array_replace(array_replace(column_texts, event_id::text, new_id), payload, replace(payload, old_member, new_member)), bytes
FROM repeated, LATERAL (SELECT column_texts[array_position(column_names, 'payload')]) AS original (payload)""";

  /** Logical decoding keeps a transaction of this many rows in memory. */
  private static final int BATCH = 20_000;

  private static final String ORIGINALS =
"""
CREATE TEMPORARY TABLE originals AS
SELECT *, row_number() OVER (ORDER BY lsn) - 1 AS number FROM outbox_held WHERE outbox_table = 'outbox'::regclass;
ALTER TABLE originals ADD PRIMARY KEY (number);
SET jit = off""";

  /** The IDs rise like those of a writer. OFFSET keeps the rows in the order of the series. */
  private static final String REPEATED =
"""
WITH repeated AS (
  SELECT original.*, step, '"n": ' || (:first + number) AS old_member, '"n": ' || (:first + :from + step) AS new_member,
    (SELECT left(outbox_uuidv7()::text, 24)) || lpad(to_hex(:from + step), 12, '0') AS new_id
  FROM generate_series(0, :count - 1) AS step,
  LATERAL (SELECT * FROM originals WHERE number = (:from + step) % :originals OFFSET 0) AS original OFFSET 0)
""";

  private Multiplication() {}

  /** Fills the table up to a total, and vacuums it as autovacuum would have during an outage. */
  static void run(Outage outage, int originals, int total) throws SQLException {
    int found = outage.execute(ORIGINALS);
    if (found != originals) {
      throw new IllegalStateException(
          "Expected %d held events, found %d".formatted(originals, found));
    }
    for (int from = originals; from < total; from += BATCH) {
      outage.execute(
          (REPEATED + INSERT)
              .replace(":first", Integer.toString(Backlog.FIRST_SEQUENCE))
              .replace(":originals", Integer.toString(originals))
              .replace(":from", Integer.toString(from))
              .replace(":count", Integer.toString(Math.min(BATCH, total - from))));
    }
    outage.execute("VACUUM ANALYZE outbox_held");
  }
}
