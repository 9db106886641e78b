package org.outboxconnect.postgresql.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.outboxconnect.contract.internal.postgresql.Installations;
import org.outboxconnect.contract.internal.postgresql.SessionSettings;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Registers the polling relay in {@code outbox_registry}. The outbox's write functions then leave
 * each event in the table, whatever the write mode, so that polling can find it.
 */
final class RelayRegistration {

  private static final Logger LOG = LoggerFactory.getLogger(RelayRegistration.class);

  /**
   * Finds the schemas in which Outbox Connect has installed the function with a given name. The
   * query checks the function's owner, because any role could create a function of the same name.
   */
  private static final String HOMES =
      """
      SELECT pronamespace::regnamespace::text FROM pg_proc
      WHERE proname = ?::name AND %s
        AND (pg_get_userbyid(proowner) ~ '^outbox_owner(_|$)' OR proowner = (SELECT relowner FROM pg_class WHERE oid = ?::bigint::oid))
        AND has_function_privilege(oid, 'EXECUTE') AND has_schema_privilege(pronamespace, 'USAGE')
      """
          .formatted(Installations.CONTAIN_FUNCTION);

  /**
   * Returns the name of the outbox's slot if a CDC relay serves the outbox. That is the case if the
   * registry names a CDC relay. The query also assumes a CDC relay if three conditions hold: no
   * relay has registered, the slot that the registry lists for the outbox exists, and a publication
   * includes the outbox table.
   */
  private static final String SERVED_BY_CDC =
      """
      SELECT slot_name FROM %s.outbox_registry AS entry
      WHERE outbox_table = ?::bigint::regclass AND (relay = 'cdc' OR relay = 'unknown'
        AND EXISTS (SELECT FROM pg_replication_slots AS slot WHERE database = current_database()
                    AND slot.slot_name ~ ('^' || entry.slot_name || '(_[0-9]+_[0-9]+)?$'))
        AND EXISTS (SELECT FROM pg_publication_tables WHERE format('%%I.%%I', schemaname, tablename) = ?))
      """;

  private List<String> logged = List.of();

  /**
   * Registers the relay, and logs the resulting warnings, except those that the previous
   * registration also produced. The relay repeats the registration periodically, because the
   * registry can change while the relay runs.
   */
  void renew(Connection connection, OutboxTable table, PostgresStore store) throws SQLException {
    List<String> warnings = register(connection, table, store);
    warnings.stream().filter(text -> !logged.contains(text)).forEach(text -> LOG.warn("{}", text));
    logged = warnings;
  }

  /**
   * Registers the relay like {@link #renew}, but gives up until the next call if a table that the
   * registration uses is locked. The relay does not need those tables to read events or to mark
   * them as published, so it keeps delivering events instead of waiting for the lock.
   */
  void renewUnlessLocked(Connection connection, OutboxTable table, PostgresStore store)
      throws SQLException {
    Jdbc.setLockTimeout(connection, Jdbc.PERIODIC_LOCK_TIMEOUT);
    try {
      renew(connection, table, store);
    } catch (SQLException e) {
      if (!Jdbc.isLockTimeout(e)) {
        throw e;
      }
      LOG.debug("Skipping a registration of the relay, because a table is locked", e);
    } finally {
      if (!connection.isClosed()) {
        Jdbc.setLockTimeout(connection, SessionOptions.LOCK_TIMEOUT);
      }
    }
  }

  /**
   * Returns the explicit topics that the write functions accept. An explicit topic is one that an
   * event names as its destination, instead of using the topic of its aggregate type.
   */
  static List<String> explicitTopics(Connection connection, OutboxTable table) throws SQLException {
    List<String> topics = new ArrayList<>();
    for (String home : Jdbc.texts(connection, HOMES, "outbox_explicit_topics", table.oid())) {
      topics.addAll(
          Jdbc.texts(
              connection,
              "SELECT unnest(%s.outbox_explicit_topics(?::bigint::regclass))".formatted(home),
              table.oid()));
    }
    return topics;
  }

  /** Registers the relay, and returns the warnings. */
  static List<String> register(Connection connection, OutboxTable table, PostgresStore store)
      throws SQLException {
    // An embedded relay refuses an outbox that is served by a CDC relay. Setting a single property
    // starts an embedded relay, and that must not be enough to take an outbox away from CDC.
    boolean isEmbedded = store.endpoint.instance() != null;
    List<String> warnings = new ArrayList<>();
    for (String home : currentHomes(connection, table)) {
      if (isEmbedded) {
        refuseCdcOutbox(connection, home, table);
      }
      String call =
          "SELECT %s.outbox_polling_register(?::bigint::regclass, ?) FROM %s"
              .formatted(home, SessionSettings.DECLARE_TOPICS);
      String topics = String.join(",", store.settings.explicitTopics());
      warnings.addAll(Jdbc.texts(connection, call, table.oid(), store.carriesBytes, topics));
    }
    return warnings;
  }

  /**
   * Returns the installations that are recent enough, and throws if there is none. An installation
   * that is too old causes a transient failure, so that the relay resumes after the upgrade.
   */
  private static List<String> currentHomes(Connection connection, OutboxTable table)
      throws SQLException {
    List<String> homes = Jdbc.texts(connection, HOMES, "outbox_polling_register", table.oid());
    if (homes.isEmpty()) {
      throw new UnusableTableException(
          new Problem(
              Problem.TABLE,
              "Cannot register the relay of %s, because the role finds no function outbox_polling_register that it may call. [Hint: run outboxctl install]"
                  .formatted(table.name())));
    }
    List<String> current = new ArrayList<>();
    for (String home : homes) {
      if (!Installations.isOlderThan(connection, home, "outbox", Installations.OLDEST_OUTBOX)) {
        current.add(home);
      }
    }
    if (current.isEmpty()) {
      throw new SQLException(
          "The events of %s wait, because the outbox is older than V%d. [Hint: run outboxctl install]"
              .formatted(table.name(), Installations.OLDEST_OUTBOX),
          "55000");
    }
    return current;
  }

  private static void refuseCdcOutbox(Connection connection, String home, OutboxTable table)
      throws SQLException {
    List<String> slots =
        Jdbc.texts(connection, SERVED_BY_CDC.formatted(home), table.oid(), table.name());
    if (!slots.isEmpty()) {
      throw new UnusableTableException(
          new Problem(
              Problem.TABLE,
              "CDC relays %s through slot [%s], so a second relay would send its events twice. [Hint: turn this relay off, or follow docs/operations/switching-relays.md]"
                  .formatted(table.name(), slots.get(0))));
    }
  }
}
