package org.outboxconnect.schema;

import java.sql.SQLException;
import java.util.Locale;

/** The places in PostgreSQL where many undelivered events can be. */
enum Backlog {
  IN_SLOT,
  POLLED,
  WITHOUT_SLOT,
  BEFORE_SLOT,
  PARKED,
  QUEUED,
  TOPIC_DENIED;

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
      case PARKED, QUEUED, TOPIC_DENIED ->
          database.run(
              write("outbox_write", events),
              CdcRelay.hold("outbox", "true", "position", name().toLowerCase(Locale.ROOT)));
    }
  }

  void drain(TestDatabase database) throws SQLException {
    switch (this) {
      case IN_SLOT, POLLED -> database.run("UPDATE outbox SET published_at = now()");
      case WITHOUT_SLOT, BEFORE_SLOT -> database.removeRows("DELETE FROM outbox");
      case PARKED, QUEUED, TOPIC_DENIED ->
          database.removeRows("DELETE FROM outbox_held; DELETE FROM outbox");
    }
  }
}
