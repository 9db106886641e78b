package org.outboxconnect.test;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import org.outboxconnect.client.internal.TestResets;
import org.outboxconnect.contract.internal.postgresql.Installations;

/**
 * Describes an outbox as it is found in PostgreSQL's system catalog. {@link OutboxRecorder} uses
 * this description to record the events that a test commits.
 *
 * @param name the table's name, schema-qualified and quoted for SQL
 * @param triggerFunction the name of the trigger function that notifies the recorder of inserted
 *     rows, also schema-qualified and quoted
 */
record OutboxTable(long oid, String name, String triggerFunction) {

  private static final String QUERY =
      """
      SELECT class.oid, format('%I.%I', nspname, relname), format('%I.%I', nspname, relname || '_test_notify')
      FROM pg_class AS class JOIN pg_namespace AS home ON home.oid = relnamespace
      WHERE class.oid = to_regclass(?) AND
      """;

  private static final String OF_FULL_INSTALLATION =
      "EXISTS (SELECT FROM pg_proc WHERE pronamespace = relnamespace AND proname = relname || '_append')";

  /** Accepts the table of the one-table setup, which has no functions. */
  private static final String WITH_EVENT_COLUMNS =
      """
      relkind IN ('r', 'p') AND 6 = (SELECT count(*) FROM pg_attribute WHERE attrelid = class.oid
        AND attname IN ('id', 'aggregate_type', 'aggregate_id', 'event_type', 'payload', 'headers'))
      """;

  private static final String HOMES =
      """
      SELECT pronamespace::regnamespace, to_regclass(pronamespace::regnamespace || '.outbox_relay_topics') IS NOT NULL FROM pg_proc
      WHERE proname = 'outbox_allow_binary' AND pg_has_role(proowner, 'USAGE') AND has_schema_privilege(pronamespace, 'USAGE')
      """;

  private static final String ALLOW_BINARY =
      "SELECT %1$s.outbox_allow_binary(outbox_table) FROM %1$s.outbox_registry WHERE outbox_table::oid = %2$d AND NOT binary_payloads;";

  private static final String ALLOW_TOPICS =
      """
      SELECT %1$s.outbox_allow_topics('{.*}'::text[], outbox_table) FROM %1$s.outbox_registry
      WHERE outbox_table::oid = %2$d AND outbox_table NOT IN (SELECT outbox_table FROM %1$s.outbox_relay_topics)
      """;

  /**
   * Matches the schema or the table in a qualified name, with or without double quotes. An unquoted
   * part is not folded to lower case, because {@code OutboxWriter} also keeps its case.
   */
  private static final Pattern PART = Pattern.compile("\"((?:[^\"]|\"\")*)\"|([^\".]+)");

  /**
   * Finds an outbox by name, or fails. If the name is the default, {@code outbox}, and the search
   * path has no such outbox, this method also looks in the schema {@code outbox_connect}. A full
   * installation takes precedence over a plain table, which it may have adopted.
   */
  static OutboxTable find(Session session, String table) throws SQLException {
    List<OutboxTable> found = read(session, table, OF_FULL_INSTALLATION);
    if (found.isEmpty() && table.equals("outbox")) {
      found = read(session, Installations.OWN_SCHEMA + ".outbox", OF_FULL_INSTALLATION);
    }
    if (found.isEmpty()) {
      found = read(session, table, WITH_EVENT_COLUMNS);
    }
    if (found.isEmpty()) {
      throw new IllegalStateException(
          ("Cannot record events: [%s] is not an outbox in this database. [Hint: run the migrations"
                  + " first, for example with SchemaScripts.OUTBOX.apply(connection), or name the"
                  + " table with its schema. %s]")
              .formatted(table, TestResets.AFTER_DROP));
    }
    return found.get(0);
  }

  private static List<OutboxTable> read(Session session, String table, String condition)
      throws SQLException {
    return session.query(
        QUERY + condition,
        row -> new OutboxTable(row.getLong(1), row.getString(2), row.getString(3)),
        PART.matcher(table).replaceAll("\"$1$2\""));
  }

  /**
   * Makes the outbox accept binary payloads, and events that name their own topic. Any topic is
   * allowed, unless a relay has already registered a list of allowed topics for the outbox. That
   * list then stays unchanged.
   *
   * <p>This method does nothing if the current role lacks the privileges of the role that owns the
   * outbox's functions.
   */
  void allowAllEvents(Session session, Duration timeout) throws SQLException {
    for (String sql :
        session.query(
            HOMES,
            row ->
                (row.getBoolean(2) ? ALLOW_BINARY + ALLOW_TOPICS : ALLOW_BINARY)
                    .formatted(row.getString(1), oid))) {
      session.execute(sql, timeout);
    }
  }
}
