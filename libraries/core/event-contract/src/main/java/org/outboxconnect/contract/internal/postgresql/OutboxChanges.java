package org.outboxconnect.contract.internal.postgresql;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collection;
import java.util.List;
import org.outboxconnect.contract.internal.Queries;

/** Decides which tables of a slot's changes can have events. */
public final class OutboxChanges {

  private static final List<String> EVENT_COLUMNS =
      List.of("id", "aggregate_type", "aggregate_id", "event_type", "payload", "headers");

  /**
   * The query that recognizes tables which have the columns of an event, but are not outboxes. It
   * returns true for two kinds of table:
   *
   * <ul>
   *   <li>An adopted table, which is an application's own table with a trigger that forwards each
   *       insert to an outbox. Its events arrive through that outbox.
   *   <li>An archive of an adopted table. It has the same event columns, but lacks the column
   *       {@code position}, which an outbox has.
   * </ul>
   *
   * <p>An outbox's changes can lack {@code position} too, if the publication has a column list that
   * omits this column. The missing column therefore identifies an archive only if the publication
   * cannot have column lists. A publication {@code FOR ALL TABLES} cannot have them, and the query
   * recognizes an archive only in such a publication.
   */
  private static final String ADOPTED =
      """
      SELECT EXISTS (
          SELECT FROM pg_trigger JOIN pg_class AS class ON class.oid = tgrelid JOIN pg_namespace AS namespace ON namespace.oid = relnamespace
          WHERE tgname = 'outbox_forward' AND tgfoid::regproc::text ~ 'outbox_forward_[0-9a-f]{8}$' AND nspname = ?::name AND relname = ?::name)
        OR NOT ? AND EXISTS (SELECT FROM pg_publication WHERE pubname = ?::name AND puballtables)
      """;

  private OutboxChanges() {}

  /**
   * Whether a table may be an outbox although {@code outbox_registry} does not list it. The slot
   * can deliver events from such a table, because the slot can still hold the rows of an outbox
   * that has since been renamed, replaced or dropped.
   */
  public static boolean mayBeOutbox(
      Connection database,
      String publication,
      String schema,
      String table,
      Collection<String> columns)
      throws SQLException {
    return columns.containsAll(EVENT_COLUMNS)
        && !Queries.one(
            database,
            ADOPTED,
            row -> row.getBoolean(1),
            schema,
            table,
            columns.contains("position"),
            publication);
  }
}
