package org.outboxconnect.schema;

import java.sql.SQLException;
import java.util.List;

/** An inbox by days in a database of its own. Tests work on days of 2025, which are over. */
final class DailyInbox {

  private final TestDatabase database;

  private DailyInbox(TestDatabase database) {
    this.database = database;
  }

  static DailyInbox create(TestDatabase database) throws SQLException {
    SchemaScripts.INBOX.apply(database.admin());
    database.run("SELECT inbox_create_partitioned(1)");
    return new DailyInbox(database);
  }

  void makeDays(String first, int ahead) throws SQLException {
    database.run("SELECT inbox_create_partitions(%d, '%s')".formatted(ahead, first));
  }

  /** A consumer's insert; the last four digits of an id of version 7 are {@code nr}. */
  static String receive(String made, String received, int nr) {
    return "INSERT INTO inbox VALUES ('shipping', %s, '%s+00') ON CONFLICT DO NOTHING"
        .formatted(idOf(made, nr), received);
  }

  static String receiveNow(String id) {
    return "INSERT INTO inbox (consumer, message_id) VALUES ('shipping', %s) ON CONFLICT DO NOTHING RETURNING 1"
        .formatted(id);
  }

  static String idOf(String made, int nr) {
    return "overlay(overlay(inbox_first_id('%s+00')::text PLACING '7' FROM 15) PLACING '%04d' FROM 33)::uuid"
        .formatted(made, nr);
  }

  /** How many messages each table holds, without those that are empty. */
  List<String> rows() throws SQLException {
    return database.texts(
        "SELECT tableoid::regclass, count(*) FROM inbox GROUP BY 1 ORDER BY tableoid::regclass::text");
  }

  /** The names of the partitions of 2025. */
  List<String> partitions() throws SQLException {
    return database.texts("SELECT partition FROM inbox_partitions() WHERE ends <= '2026-01-01'");
  }

  /** Deletes what was handled before a moment, and returns how much each call deleted. */
  List<String> prune(String until) throws SQLException {
    return database.texts(
        "SELECT deleted FROM generate_series(1, 4),"
            + " LATERAL inbox_prune_until('%s+00', '-infinity', 10 + 0 * generate_series)"
                .formatted(until));
  }
}
