package org.outboxconnect.bench.recovery;

import java.sql.SQLException;

/** Repeats the rows that the product has stored, each time with a new ID, sequence and LSN. */
enum Multiplication {
  COPIES(
      "outbox_copies",
"""
INSERT INTO outbox_copies (outbox_table, shards, shard, lsn, tiebreaker, written_at, event_id, event)
SELECT outbox_table, shards, shard, pg_current_wal_insert_lsn(), tiebreaker, clock_timestamp(), new_id::uuid,
  replace(replace(event::text, event_id::text, new_id), old_member, new_member)::json
FROM repeated"""),

  // A hundred events share a commit time, by which the relay tells transactions apart.
  SPILLED(
      "outbox_held",
"""
, places AS (UPDATE outbox_spills SET last_place = last_place + :count RETURNING last_place - :count AS previous)
INSERT INTO outbox_held (slot_name, place, outbox_table, event_id, lsn, committed_at, topic, state, attempts,
  column_names, column_types, column_texts, bytes, transaction_id, relation, change)
SELECT slot_name, (TABLE places) + step + 1, outbox_table, new_id::uuid, pg_current_wal_insert_lsn(),
  now() + step / 100 * interval '1 microsecond', topic, state, attempts,
  column_names, column_types, column_texts, bytes, transaction_id, relation,
  overlay(overlay(change PLACING new_id::bytea FROM position(event_id::text::bytea IN change))
    PLACING new_member::bytea FROM position(old_member::bytea IN change))
FROM repeated"""),

  HELD(
      "outbox_held",
"""
, places AS (UPDATE outbox_held_slots SET last_place = last_place + :count RETURNING last_place - :count AS previous)
INSERT INTO outbox_held (slot_name, place, outbox_table, event_id, lsn, committed_at, aggregate_hash, topic, state,
  attempts, column_names, column_types, column_texts, bytes)
SELECT slot_name, (TABLE places) + step + 1, outbox_table, new_id::uuid, pg_current_wal_insert_lsn(), now(),
  aggregate_hash, topic, 'queued', 0, column_names, column_types,
  array_replace(array_replace(column_texts, event_id::text, new_id), payload, replace(payload, old_member, new_member)), bytes
FROM repeated, LATERAL (SELECT column_texts[array_position(column_names, 'payload')]) AS original (payload)""");

  /** Logical decoding keeps a transaction of this many rows in memory. */
  private static final int BATCH = 20_000;

  private static final String ORIGINALS =
"""
CREATE TEMPORARY TABLE originals AS
SELECT *, row_number() OVER (ORDER BY lsn) - 1 AS number FROM :table WHERE outbox_table = 'outbox'::regclass;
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

  private final String table;
  private final String insert;

  Multiplication(String table, String insert) {
    this.table = table;
    this.insert = insert;
  }

  /** Fills the table up to a total, and vacuums it as autovacuum would have during an outage. */
  void run(Outage outage, int originals, int total) throws SQLException {
    int found = outage.execute(ORIGINALS.replace(":table", table));
    if (found != originals) {
      throw new IllegalStateException(
          "Expected %d events in %s, found %d".formatted(originals, table, found));
    }
    for (int from = originals; from < total; from += BATCH) {
      outage.execute(
          (REPEATED + insert)
              .replace(":first", Integer.toString(Backlog.FIRST_SEQUENCE))
              .replace(":originals", Integer.toString(originals))
              .replace(":from", Integer.toString(from))
              .replace(":count", Integer.toString(Math.min(BATCH, total - from))));
    }
    outage.execute("VACUUM ANALYZE " + table);
  }
}
