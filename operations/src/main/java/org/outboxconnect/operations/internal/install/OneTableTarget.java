package org.outboxconnect.operations.internal.install;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.outboxconnect.contract.internal.TerminalText;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.render.ConnectorOptions;
import org.outboxconnect.operations.internal.render.Relay;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.PostgresDatabase;

/**
 * The table, publication and slot that {@code install --one-table} sets up. This setup has no
 * registry, so only a publication that lists the table shows that these objects belong together.
 * Without that, the user must name each existing object that the setup is to use.
 *
 * @param schema the table's schema, which need not exist
 */
record OneTableTarget(Target target, String schema, State state) {

  /** How much of the setup exists. */
  enum State {
    NO_TABLE,
    UNPUBLISHED,
    PUBLISHED
  }

  /** Resolves a table's name as SQL would, and puts a missing table into the default schema. */
  private static final String RESOLVE =
      """
      SELECT home, format('%I.%I', home, parts[cardinality(parts)]), parts[cardinality(parts)]
      FROM (VALUES (?::text, ?::text)) AS given (name, named_schema), parse_ident(name) AS parts, coalesce(
        parts[cardinality(parts) - 1], named_schema,
        (SELECT nspname::text FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace WHERE pg_class.oid = to_regclass(name)),
        current_schema()::text, 'public') AS home
      """;

  private static final String IS_OF_FULL_INSTALLATION =
      "SELECT %s FROM pg_class AS class WHERE oid = to_regclass(?)"
          .formatted(PublishedTable.IS_OF_FULL_INSTALLATION);

  private static final String SLOTS_WITHOUT_PUBLICATION =
      """
      SELECT slot_name FROM pg_replication_slots
      WHERE database = current_database() AND plugin = 'pgoutput' AND slot_name NOT IN (SELECT pubname FROM pg_publication)
      """;

  private record Name(String schema, String qualified, String table) {}

  static OneTableTarget choose(Context context, ConnectorOptions options) throws SQLException {
    PostgresDatabase database = context.database();
    options.check(Relay.CDC);
    Name name =
        database
            .query(
                RESOLVE,
                row -> new Name(row.getString(1), row.getString(2), row.getString(3)),
                options.table == null ? "outbox" : options.table,
                context.schema().orElse(null))
            .getFirst();
    Outbox names = options.names(Outbox.unregistered(name.qualified)).requireUsablePublication();
    State state = stateOf(database, names);
    requireNoFullInstallation(database, names);
    if (state != State.NO_TABLE) {
      requireColumns(database, names);
    }
    if (state != State.PUBLISHED && options.publication == null) {
      requireNoOtherSetup(database, names);
    }
    if (state == State.NO_TABLE && !name.table.equals("outbox")) {
      throw CommandException.usage(
          "Table %s does not exist, and a new one-table setup names its table outbox"
              .formatted(name.qualified),
          "omit --outbox, and choose the table's schema with --schema");
    } else if (state == State.UNPUBLISHED && options.table == null) {
      throw CommandException.refused(
          "Table %s exists, but publication [%s] does not list it"
              .formatted(name.qualified, names.publication()),
          "if it is this service's outbox, confirm that with --outbox %s; otherwise choose another schema with --schema"
              .formatted(name.qualified));
    }
    requireOwnNames(database, options, names, state);
    return new OneTableTarget(
        new Target(names, Relay.CDC, names, state != State.NO_TABLE), name.schema, state);
  }

  private static State stateOf(PostgresDatabase database, Outbox names) throws SQLException {
    if (!database.holds("SELECT to_regclass(?) IS NOT NULL", names.table())) {
      return State.NO_TABLE;
    }
    return OneTableMove.isPublished(database, names.publication(), names.table())
        ? State.PUBLISHED
        : State.UNPUBLISHED;
  }

  private static void requireNoFullInstallation(PostgresDatabase database, Outbox names)
      throws SQLException {
    if (database.holds(IS_OF_FULL_INSTALLATION, names.table())) {
      throw CommandException.refused(
          "Table %s belongs to a full installation, or has been adopted by one"
              .formatted(names.table()),
          "omit --one-table, or give this service its own table and names with --schema and --name");
    }
    for (String table : tablesOf(database, names.publication())) {
      if (database.holds(IS_OF_FULL_INSTALLATION, table)) {
        throw CommandException.refused(
            "Publication [%s] belongs to the full installation of %s"
                .formatted(names.publication(), table),
            Target.OTHER_NAME);
      }
    }
  }

  private static void requireColumns(PostgresDatabase database, Outbox names) throws SQLException {
    List<String> missing = new ArrayList<>(PublishedTable.COLUMNS);
    missing.removeAll(
        database.texts(
            "SELECT attname FROM pg_attribute WHERE attrelid = ?::regclass", names.table()));
    if (!missing.isEmpty()) {
      throw CommandException.refused(
          "Table %s exists, but lacks the columns %s of an outbox"
              .formatted(names.table(), missing),
          "choose another schema with --schema; to relay that table as it is, replace --one-table with --adopt (docs/guides/existing-tables.md)");
    }
  }

  /** Refuses options that match only the table, or only the publication, of an existing setup. */
  private static void requireNoOtherSetup(PostgresDatabase database, Outbox names)
      throws SQLException {
    for (PublishedTable other : PublishedTable.all(database)) {
      if (other.table().equals(names.table()) || other.publication().equals(names.publication())) {
        throw CommandException.refused(
            "Publication [%s] already has the one-table outbox %s"
                .formatted(other.publication(), other.table()),
            "for that setup, give --outbox %s --name %s; for another service, choose its own --schema and --name"
                .formatted(other.shellWord(), TerminalText.shellWord(other.publication())));
      }
    }
  }

  private static List<String> tablesOf(PostgresDatabase database, String publication)
      throws SQLException {
    return database.texts(
        "SELECT format('%I.%I', schemaname, tablename) FROM pg_publication_tables WHERE pubname = ?",
        publication);
  }

  /** Refuses an existing slot or publication, unless it is known to serve this table. */
  private static void requireOwnNames(
      PostgresDatabase database, ConnectorOptions options, Outbox names, State state)
      throws SQLException {
    boolean hasSlot =
        database.holds("SELECT true FROM pg_replication_slots WHERE slot_name = ?", names.slot());
    if (hasSlot && names.slots(database, "plugin = 'pgoutput' AND NOT temporary").isEmpty()) {
      throw CommandException.refused(
          "Slot [%s] exists on this server, but is not a pgoutput slot of this database"
              .formatted(names.slot()),
          Target.OTHER_NAME);
    }
    List<String> unexplained = database.texts(SLOTS_WITHOUT_PUBLICATION);
    if (state == State.PUBLISHED && !hasSlot && options.slot == null && !unexplained.isEmpty()) {
      throw CommandException.refused(
          "Slot [%s] does not exist, and one of the slots %s may serve %s instead"
              .formatted(names.slot(), unexplained, names.table()),
          "name that slot with --slot; to replace a lost slot, add --slot " + names.slot());
    }
    boolean hasPublication =
        database.holds("SELECT true FROM pg_publication WHERE pubname = ?", names.publication());
    boolean namesBoth = options.slot != null && options.publication != null;
    if (state != State.PUBLISHED && (hasSlot || hasPublication) && !namesBoth) {
      throw CommandException.refused(
          "%s exists, and nothing shows that it belongs to %s"
              .formatted(
                  hasSlot
                      ? "Slot [%s]".formatted(names.slot())
                      : "Publication [%s]".formatted(names.publication()),
                  names.table()),
          "if it does, confirm that with --slot %s --publication %s; otherwise %s"
              .formatted(names.slot(), names.publication(), Target.OTHER_NAME));
    }
  }

  Outbox names() {
    return target.planned();
  }
}
