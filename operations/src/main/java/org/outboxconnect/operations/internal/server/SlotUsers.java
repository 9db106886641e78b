package org.outboxconnect.operations.internal.server;

import static org.outboxconnect.contract.internal.SuggestedCommand.outboxctl;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.TerminalText;
import org.outboxconnect.contract.internal.postgresql.LogicalDecoding;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.schema.SchemaMigrator;
import org.outboxconnect.schema.SchemaScripts;

/**
 * Finds out who relies on a slot besides the selected outbox. Installations in several schemas can
 * share a slot, and its publication can contain an outbox table of the user's own.
 */
public record SlotUsers(PostgresDatabase database, String slot, String publication) {

  /** Lists the schemas whose heartbeat table is in the publication, and the current schema. */
  private static final String HOMES =
      """
      SELECT nspname FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace
      WHERE pg_class.oid = to_regclass('outbox_registry') OR relname = 'outbox_heartbeat' AND pg_class.oid IN (
        SELECT prrelid FROM %s AS entry JOIN pg_publication ON pg_publication.oid = prpubid WHERE pubname = ?)
      GROUP BY 1 ORDER BY 1
      """
          .formatted(LogicalDecoding.LISTED_TABLES);

  /**
   * Finds a published table that has the columns of an event, and is neither one of our outboxes
   * nor forwarded to one. The query resembles {@code outbox_unadopted_tables}, which the relay role
   * may not call.
   */
  private static final String OWN_TABLE =
      """
      SELECT prrelid::regclass::text FROM pg_publication JOIN %s AS entry ON prpubid = pg_publication.oid
      JOIN pg_attribute ON attrelid = prrelid AND replace(lower(attname), '_', '') IN ('aggregateid', 'payload')
      WHERE pubname = ?
        AND NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = prrelid AND attname = 'position' AND attidentity <> '')
        AND NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = prrelid AND tgname = 'outbox_forward')
      GROUP BY prrelid HAVING count(*) = 2
      """
          .formatted(LogicalDecoding.LISTED_TABLES);

  /** Returns the schemas of the installations that use the slot. */
  public List<String> homes() throws SQLException {
    return database.texts(HOMES, publication);
  }

  /** Returns the error for a slot that can have the only copy of an event, or else null. */
  public @Nullable CommandException refusal() throws SQLException {
    Map<String, Integer> versions =
        SchemaMigrator.versions(database.connection(), SchemaScripts.OUTBOX);
    for (String home : homes()) {
      if (versions.getOrDefault(home, 0) < Registry.KEPT_VERSION) {
        return refusal(
            "the outbox in schema %s is older than V%d, and can have events only in the slot"
                .formatted(home, Registry.KEPT_VERSION),
            "run " + outboxctl("install --schema " + TerminalText.shellWord(home)));
      }
    }
    String table = database.text(OWN_TABLE, publication);
    return table == null
        ? null
        : refusal(
            "it carries %s, whose events can exist only in the slot, as in the one-table setup"
                .formatted(table),
            "get its connector running, or move that table to the full installation with "
                + outboxctl("install --adopt TABLE"));
  }

  /** Returns the error that says why the slot stays. */
  public CommandException refusal(String reason, String hint) {
    return CommandException.refused(
        "Slot [%s] was not dropped, because %s".formatted(slot, reason), hint);
  }
}
