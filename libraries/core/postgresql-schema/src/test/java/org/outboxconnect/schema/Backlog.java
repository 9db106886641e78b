package org.outboxconnect.schema;

import java.sql.SQLException;

/** The places in PostgreSQL where many undelivered events can be. */
enum Backlog {
  IN_SLOT,
  POLLED,
  WITHOUT_SLOT,
  BEFORE_SLOT,
  PARKED,
  QUEUED,
  TOPIC_DENIED;

  static final String SESSION = "'00000000-0000-0000-0000-000000000001'::uuid";

  private static final String HOLD =
      """
      UPDATE outbox_held_slots SET last_place = last_place + %1$d;
      INSERT INTO outbox_held (slot_name, place, outbox_table, event_id, lsn, committed_at, aggregate_hash, topic, state, attempts,
        column_names, column_types, column_texts, bytes)
      SELECT 'outbox', last_place - %1$d + n, 'outbox', outbox_uuidv7(), '0/1', clock_timestamp(), n, 't', lower('%2$s'), 0, '{}', '{}', '{}', 1
      FROM outbox_held_slots, generate_series(1, %1$d) AS n
      """;

  /** The statement that writes events with the payloads from 1 up. */
  static String write(String function, int events) {
    return """
    SELECT count(ids) FROM (
      SELECT %s(array_agg(NULL::uuid), array_agg('order'::text), array_agg(n::text ORDER BY n), array_agg('Placed'::text),
        array_agg(n::text ORDER BY n), array_agg(NULL::text)) AS ids
      FROM generate_series(1, %d) AS n GROUP BY n / 500 ORDER BY n / 500) AS written
    """
        .formatted(function, events);
  }

  void create(TestDatabase database, int events) throws SQLException {
    switch (this) {
      case IN_SLOT -> database.run(write("outbox_append", events));
      case POLLED -> {
        database.dropSlot();
        database.run(write("outbox_write", events), "UPDATE outbox_registry SET relay = 'polling'");
      }
      case WITHOUT_SLOT -> {
        database.dropSlot();
        database.run(write("outbox_write", events));
      }
      case BEFORE_SLOT -> {
        WITHOUT_SLOT.create(database, events);
        SchemaScripts.ADMIN.apply(database.admin());
      }
      case PARKED, QUEUED, TOPIC_DENIED -> database.run(HOLD.formatted(events, this));
    }
  }

  void drain(TestDatabase database) throws SQLException {
    switch (this) {
      case IN_SLOT, POLLED -> database.run("UPDATE outbox SET published_at = now()");
      case WITHOUT_SLOT, BEFORE_SLOT -> database.run("DELETE FROM outbox");
      case PARKED, QUEUED, TOPIC_DENIED -> database.run("DELETE FROM outbox_held");
    }
  }
}
