package org.outboxconnect.operations.internal.install;

import static java.util.Objects.requireNonNull;
import static org.outboxconnect.contract.internal.SuggestedCommand.outboxctl;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.diagnosis.internal.connect.Connector;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.render.Relay;
import org.outboxconnect.operations.internal.render.Rendered;
import org.outboxconnect.operations.internal.server.Control;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Readers;
import org.outboxconnect.operations.internal.server.Registry;
import org.outboxconnect.operations.internal.server.Sql;

/**
 * Undoes a {@link OneTableMove} while services write. The adopted table has never left the
 * publication, so the slot has each event twice: as a row of that table, and as the forwarded row
 * of the outbox. The one-table connector can therefore continue at the slot, provided that no
 * undelivered event exists only in the outbox.
 */
final class OneTableReturn {

  private static final String CLASS = "org.outboxconnect.connect.OneTableOutboxSource";

  private static final String OTHER_USER =
      """
      SELECT source_table::text FROM outbox_adoptions WHERE outbox_table = ?::regclass AND source_table <> ?::regclass
      UNION ALL SELECT outbox_table::text FROM outbox_registry
      WHERE outbox_table <> ?::regclass AND outbox_is_published(outbox_table, ?::text)
      """;

  /**
   * Counts the events in the slot and the pending rows that the slot lacks for the user's table.
   */
  private static final String ONLY_IN_OUTBOX =
      """
      SELECT count(*) FROM (
        SELECT FROM (
          SELECT column_texts ->> 'id', table_oid = %2$s::regclass
          FROM outbox_read_slot(?::text, ?::text, pg_current_wal_flush_lsn(), current_user, ARRAY[?::regclass::oid, %2$s::regclass::oid])
          WHERE table_oid IS NOT NULL
          UNION ALL SELECT id::text, true FROM %1$s AS event WHERE published_at IS NULL
            AND NOT EXISTS (SELECT FROM outbox_unsettled AS sent WHERE (sent.outbox_table, sent.position, sent.id) = (%2$s::regclass, event.position, event.id))
        ) AS found (id, is_in_outbox) GROUP BY id HAVING bool_and(is_in_outbox)) AS events
      """;

  /**
   * Makes the outbox an unused one, so that no later command takes the slot for its own. It settles
   * the pending rows, because the one-table connector gets their events from the slot.
   */
  private static final String RELEASE_SLOT =
      """
      SELECT outbox_end_adoption(%1$s::regclass, mark => NULL::text);
      SET LOCAL outbox.marking = on;
      DELETE FROM %2$s WHERE published_at IS NULL AND transient;
      UPDATE %2$s SET published_at = now() WHERE published_at IS NULL;
      ALTER PUBLICATION %4$s DROP TABLE %2$s, outbox_heartbeat;
      SELECT outbox_set_relay('unknown'::text, %3$s::regclass);
      DELETE FROM outbox_unsettled WHERE outbox_table = %3$s::regclass;
      DELETE FROM outbox_slots WHERE slot_name = %5$s;
      """;

  private final Control control;
  private final Context context;
  private final PostgresDatabase database;
  private final Removal removal;
  private final String table;

  OneTableReturn(Control control, Removal removal, String table) {
    this.control = control;
    this.context = control.context();
    this.database = context.database();
    this.removal = removal;
    this.table = table;
  }

  /**
   * Plans the way back. If an earlier run was interrupted after the adoption had ended, it plans
   * only the connector's change.
   */
  void plan(Plan plan) throws SQLException {
    if (!context.hasConnect()) {
      throw CommandException.usage("--to-one-table changes the connector", "add --connect");
    }
    ServerCheck.requireCompleteSlots(database);
    Outbox outbox = outbox();
    Connector connector = connector(outbox);
    Rendered result = Rendered.copyOf(connector);
    result.config().put("connector.class", CLASS);
    result.config().replace("tasks.max", "2", "1");
    result.config().replace(connector.model().ruleKey("on.violation"), "park", "fail");
    Worker worker = new Worker(context, Relay.CDC);
    worker.requirePlugin(CLASS);
    worker.precheck(result, false);
    if (AdoptionEnd.outboxOf(database, table) != null) {
      planEnd(plan, outbox, connector);
    }
    if (!connector.model().isOneTable() || connector.state().equals("STOPPED")) {
      plan.step(
          "Move connector %s to OneTableOutboxSource, with its offsets and other settings, and resume it"
              .formatted(connector),
          () -> {
            worker.replace(result, config -> {});
            control.resumeAndAwait(connector.name());
          });
    }
  }

  private Outbox outbox() throws SQLException {
    String adoptedBy = AdoptionEnd.outboxOf(database, table);
    for (Outbox outbox : Registry.all(database)) {
      if ((adoptedBy == null ? !outbox.isInUse() : outbox.table().equals(adoptedBy))
          && !outbox.isPolled()
          && !outbox.slots(database, "true").isEmpty()
          && OneTableMove.isPublished(database, outbox.publication(), table)) {
        return outbox;
      }
    }
    throw CommandException.refused(
        "No outbox has the slot and the publication of a one-table setup with " + table,
        "omit --to-one-table; if the slot is lost, let the connector replace it first");
  }

  private Connector connector(Outbox outbox) {
    Readers readers = Readers.of(context, outbox).filter(each -> each.model().readsSlot());
    List<Connector> found = new ArrayList<>(readers.confirmed());
    found.addAll(OneTableMove.onSlotOf(context, outbox));
    if (found.size() == 1) {
      return found.get(0);
    }
    throw readers.unconfirmed().isEmpty()
        ? CommandException.refused(
            "Expected one connector for slot [%s], found %s".formatted(outbox.slot(), found),
            "check --connect and --connector; "
                + outboxctl("install --connect")
                + " replaces a deleted connector")
        : CommandException.refused(readers.doubt(), "if it does, name it with --connector");
  }

  private void planEnd(Plan plan, Outbox outbox, Connector connector) throws SQLException {
    String other =
        database.text(OTHER_USER, outbox.table(), table, outbox.table(), outbox.publication());
    if (other != null) {
      throw CommandException.refused(
          "Slot [%s] also carries the events of %s".formatted(outbox.slot(), other),
          "give that table a relay of its own first");
    }

    requireOnlySlot(outbox);
    if (connector.state().equals("RUNNING")) {
      plan.step(
          "Wait until the relay has delivered the events that were written so far",
          () -> {
            String lsn = requireNonNull(database.text("SELECT outbox_wal_end()"));
            if (!control.await(() -> outbox.slotsBehind(database, lsn).isEmpty())) {
              throw CommandException.refused(
                  "The relay did not catch up. Nothing was changed", "run " + outboxctl("status"));
            }
          });
    }
    plan.step(
        "Stop connector %s, end the adoption of %s, and take %s out of publication %s. Slot %s stays"
            .formatted(connector, table, outbox.table(), outbox.publication(), outbox.slot()),
        () -> end(outbox, connector));
    plan.warn(
        "Every service must write to %s with oneTable(). From then on, no connector relays %s."
            .formatted(table, outbox.table()));
  }

  /** Refuses if anything but the slot has an undelivered event, or reports a loss. */
  private void requireOnlySlot(Outbox outbox) throws SQLException {
    UninstallCommand.requireSettled(database);
    String reason =
        database.text(
            "SELECT coalesce(outbox_relay_obstacle(outbox_table), 'it has a possible gap: ' || possible_gap) FROM outbox_registry WHERE outbox_table = ?::regclass",
            outbox.table());
    if (reason != null) {
      throw CommandException.refused(
          "Cannot leave %s, because %s".formatted(outbox.table(), reason),
          outboxctl("status") + " names the remedy");
    }
    long rows =
        database.number(
            "SELECT count(*) FROM outbox_held WHERE outbox_table = ?::regclass", outbox.table());
    if (rows > 0) {
      throw CommandException.refused(
          "%d event(s) are parked or held, and the one-table connector does not send those"
              .formatted(rows),
          "let the relay deliver them, and retry or discard parked events");
    }
  }

  private void end(Outbox outbox, Connector connector) throws Exception {
    try {
      OneTableMove.stop(control, connector.name(), outbox.slot());
      removal.withoutWriters(
          List.of(table, outbox.table()),
          () -> {
            requireOnlySlot(outbox);
            requireForwardedOnly(outbox);
            database.executeScript(
                RELEASE_SLOT.formatted(
                    Sql.literal(table),
                    outbox.table(),
                    Sql.literal(outbox.table()),
                    Sql.identifier(outbox.publication()),
                    Sql.literal(outbox.slot())));
            keepLogin(connector.model());
          });
    } catch (Exception failure) {
      // If the commit has succeeded after all, OutboxCdcSource fails, and skips nothing.
      if (!connector.state().matches("STOPPED|PAUSED")) {
        control.resume(connector.name());
      }
      throw failure;
    }
  }

  private void requireForwardedOnly(Outbox outbox) throws SQLException {
    long events =
        database.number(
            ONLY_IN_OUTBOX.formatted(outbox.table(), Sql.literal(outbox.table())),
            outbox.slot(),
            outbox.publication(),
            table);
    if (events > 0) {
      throw CommandException.refused(
          "%d undelivered event(s) are in %s, but the slot does not have them for %s. Nothing was changed"
              .formatted(events, outbox.table(), table),
          "deploy every service with oneTable(), let the relay catch up, and repeat this command");
    }
  }

  /** Removes the comment by which {@code uninstall} would recognize and drop the login role. */
  private void keepLogin(ConnectorModel connector) throws SQLException {
    String role = connector.setting("database.user", "");
    if (database.holds(
        "SELECT starts_with(shobj_description(oid, 'pg_authid'), ?) FROM pg_roles WHERE rolname = ?",
        Login.COMMENT.formatted(database.url().database()),
        role)) {
      database.executeScript("COMMENT ON ROLE %s IS NULL".formatted(Sql.identifier(role)));
    }
  }
}
