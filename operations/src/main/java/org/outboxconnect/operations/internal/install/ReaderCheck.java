package org.outboxconnect.operations.internal.install;

import static java.util.stream.Collectors.joining;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.outboxconnect.contract.internal.Hinted;
import org.outboxconnect.diagnosis.internal.connect.Connector;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.render.Relay;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Sql;
import org.outboxconnect.schema.SchemaScripts;

/**
 * Names, before the first change of an upgrade to V46, what that migration refuses, and what stops
 * a CDC connector after it. The queries work on every earlier version.
 */
final class ReaderCheck {

  private static final String CASCADES =
      "SELECT conname FROM pg_constraint WHERE conrelid = ?::regclass AND contype = 'f' AND confdeltype = 'c'";

  private static final String CACHED_SEQUENCE =
      """
      SELECT seqrelid::regclass::text FROM pg_sequence
      WHERE seqrelid = pg_get_serial_sequence(?, 'position')::regclass AND (seqcache > 1 OR seqincrement < 0)
      """;

  /**
   * Lists the logins that are or could be the connector's, and cannot read every row of an outbox.
   * The upgrade grants SELECT to the relay role again.
   */
  private static final String BLIND_ROLES =
      """
      SELECT rolname, is_reader FROM pg_class AS outbox, pg_roles AS login, LATERAL (
        SELECT rolname = ANY (?::name[]) OR rolname IN (
          SELECT usename FROM pg_stat_activity JOIN pg_replication_slots ON active_pid = pid WHERE slot_name = ANY (?::name[]))) AS known (is_reader)
      WHERE outbox.oid = ?::regclass AND NOT rolsuper
        AND (is_reader OR rolreplication AND has_function_privilege(login.oid, to_regprocedure('outbox_cdc_check(text, text)'), 'EXECUTE'))
        AND (relrowsecurity AND NOT rolbypassrls AND (relforcerowsecurity OR NOT pg_has_role(login.oid, relowner, 'USAGE'))
          OR NOT has_any_column_privilege(login.oid, outbox.oid, 'SELECT') AND NOT EXISTS (
            SELECT FROM pg_roles AS relay
            WHERE relay.rolname = replace(pg_get_userbyid(relowner), 'outbox_owner', 'outbox_relay') AND pg_has_role(login.oid, relay.oid, 'USAGE')))
      """;

  private static final String INSERT_TRIGGERS =
      """
      SELECT tgname FROM pg_trigger JOIN pg_proc ON pg_proc.oid = tgfoid
      WHERE tgrelid = ?::regclass AND tgtype & 4 <> 0 AND tgenabled <> 'D' AND NOT tgisinternal
        AND NOT EXISTS (SELECT FROM unnest(proconfig) AS setting WHERE starts_with(setting, 'search_path='))
      """;

  /** Lists the tables with an event's columns that a publication names, unless they are adopted. */
  private static final String PUBLISHED =
      """
      SELECT prrelid::regclass::text FROM pg_publication JOIN pg_publication_rel ON prpubid = pg_publication.oid
      WHERE pubname = ?::name AND NOT puballtables AND NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = prrelid AND tgname = 'outbox_forward')
        AND 6 = (SELECT count(*) FROM pg_attribute
                 WHERE attrelid = prrelid AND attname IN ('id', 'aggregate_type', 'aggregate_id', 'event_type', 'payload', 'headers'))
      UNION SELECT name::regclass::text FROM pg_publication_tables, format('%I.%I', schemaname, tablename) AS name
      WHERE pubname = ?::name AND name = ANY (?::text[])
      """;

  /** Lists the outboxes that have a slot, or that take the first slot which reads them. */
  private static final String REGISTERED =
      """
      SELECT outbox_table::text FROM %s.outbox_registry
      WHERE slot_name = ? OR relay = 'unknown' AND slot_name = 'outbox' AND slot_name NOT IN (
        SELECT slot_name::text FROM pg_replication_slots WHERE database = current_database())
      """;

  /**
   * The migration moves the held events of a dropped outbox to another one of their slot. Spilled
   * events do not count, because the upgrade turns them into rows first.
   */
  private static final String HELD_ELSEWHERE =
      """
      SELECT DISTINCT slot_name FROM outbox_held AS held WHERE state <> 'spilled' AND NOT EXISTS (
        SELECT FROM outbox_shards AS own WHERE own.slot_name = held.slot_name
          AND (own.outbox_table = held.outbox_table OR held.outbox_table::oid NOT IN (SELECT oid FROM pg_class)))
      """;

  private static final String PARKS_ELSEWHERE =
      """
      SELECT slot_name FROM outbox_held_slots WHERE is_served AND slot_name NOT IN (SELECT slot_name FROM outbox_shards)
        AND slot_name IN (SELECT slot_name::text FROM pg_replication_slots WHERE database = current_database())
      """;

  private final Context context;
  private final PostgresDatabase database;
  private final List<Outbox> outboxes;
  private final Collection<Connector> connectors;
  private final List<Hinted> obstacles = new ArrayList<>();

  ReaderCheck(Context context, List<Outbox> outboxes, Collection<Connector> connectors) {
    this.context = context;
    this.database = context.database();
    this.outboxes = outboxes.stream().filter(each -> !each.isPolled()).toList();
    this.connectors = connectors;
  }

  /**
   * Refuses with all certain obstacles at once, and warns of the rest.
   *
   * @param adopts whether the command adopts a table, which may already be in the publication
   */
  void run(boolean adopts) throws SQLException {
    for (Outbox outbox : outboxes) {
      for (String key : database.texts(CASCADES, outbox.table())) {
        add(
            "The foreign key %s would delete pending events of %s".formatted(key, outbox.table()),
            "drop that foreign key, or give it ON DELETE SET NULL");
      }
      if (outbox.usesSlot()) {
        checkReading(outbox);
      }
      if (outbox.usesSlot() && !adopts) {
        checkPublications(outbox);
      }
    }
    checkSecondSlots();
    if (!connectors.isEmpty()) {
      outdatedPlugin(context).ifPresent(obstacles::add);
    } else if (outboxes.stream().anyMatch(Outbox::usesSlot)) {
      context
          .output()
          .warning(
              "The CDC connector of an earlier release cannot read the upgraded outbox, so the upgrade refuses while one runs. Events wait until the workers have the plugin of this release, and there is no way back.");
    }
    refuse(obstacles.stream().distinct().toList());
  }

  static Optional<Hinted> outdatedPlugin(Context context) {
    return new Worker(context, Relay.CDC)
        .outdatedCdcSource()
        .map(version ->
            new Hinted(
                "The worker has the plugin of release %s, which cannot read the outbox of this release"
                    .formatted(version),
                "replace the plugin on every worker, restart the workers, and repeat this command; events wait in between"));
  }

  static void refuse(List<Hinted> obstacles) {
    if (!obstacles.isEmpty()) {
      throw CommandException.refused(
          obstacles.stream().map(Hinted::problem).collect(joining(". ")) + ". Nothing was changed",
          obstacles.stream().map(Hinted::hint).distinct().collect(joining("; ")));
    }
  }

  private void checkReading(Outbox outbox) throws SQLException {
    for (String sequence : database.texts(CACHED_SEQUENCE, outbox.table())) {
      add(
          "Sequence %s does not hand out its values in order, so the connector would not read %s"
              .formatted(sequence, outbox.table()),
          "run ALTER SEQUENCE %s CACHE 1 INCREMENT 1".formatted(sequence));
    }
    for (String trigger : database.texts(INSERT_TRIGGERS, outbox.table())) {
      context
          .output()
          .warning(
              "If a writer deletes its own row, trigger %s of %s now fires a second time, as the outbox's owner and without a search path. [Hint: give its function a search_path, and that role the privileges that it needs]"
                  .formatted(trigger, outbox.table()));
    }
    record Role(String name, boolean isReader) {}
    List<String> users =
        connectors.stream()
            .filter(each -> outbox.slots().stream().anyMatch(each::mayRead))
            .map(each -> each.model().setting("database.user", ""))
            .toList();
    for (Role role :
        database.query(
            BLIND_ROLES,
            row -> new Role(row.getString(1), row.getBoolean(2)),
            users,
            outbox.slots(),
            outbox.table())) {
      String problem =
          "Role [%s] may not read every row of %s, which a connector now needs"
              .formatted(role.name, outbox.table());
      String hint = "grant it SELECT, and BYPASSRLS if the table has row-level security";
      if (role.isReader) {
        add(problem, hint);
      } else {
        context.output().warning("%s. [Hint: if a connector uses it, %s]".formatted(problem, hint));
      }
    }
  }

  private void checkPublications(Outbox outbox) throws SQLException {
    List<String> relayed =
        outboxes.stream().filter(each -> each.relay().equals("cdc")).map(Outbox::table).toList();
    String publication = outbox.publications().get(0);
    List<String> others =
        new ArrayList<>(database.texts(PUBLISHED, publication, publication, relayed));
    for (String home : Migrations.homes(database, SchemaScripts.OUTBOX)) {
      if (!database.mayRead(home, "outbox_registry")) {
        return; // It may have registered them.
      }
      others.removeAll(database.texts(REGISTERED.formatted(Sql.identifier(home)), outbox.slot()));
    }
    for (String table : others) {
      add(
          "Publication [%s] also has the outbox %s, which is not registered with slot [%s], so its events would no longer be sent"
              .formatted(publication, table, outbox.slot()),
          "register or adopt that table, or give it a publication and a connector of its own");
    }
  }

  private void checkSecondSlots() throws SQLException {
    if (!database.holds("SELECT has_table_privilege(to_regclass('outbox_held_slots'), 'SELECT')")) {
      return;
    }
    for (String slot : database.texts(HELD_ELSEWHERE)) {
      add(
          "Slot [%s] has held events, but is not the registered slot of their outbox, so it can no longer hold any"
              .formatted(slot),
          "let its present connector deliver them, or retry or discard them");
    }
    for (String slot : database.texts(PARKS_ELSEWHERE)) {
      context
          .output()
          .warning(
              "The connector of slot [%s] can no longer park events, because no outbox is registered with that slot. [Hint: set its on.violation to fail or quarantine]"
                  .formatted(slot));
    }
  }

  private void add(String problem, String hint) {
    obstacles.add(new Hinted(problem, hint));
  }
}
