package org.outboxconnect.operations.internal.install;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.render.ConnectorOptions;
import org.outboxconnect.operations.internal.render.Relay;
import org.outboxconnect.operations.internal.server.Control;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Roles;
import org.outboxconnect.operations.internal.server.Sql;
import picocli.CommandLine.Option;

/**
 * Holds the {@code --adopt} options of {@code outboxctl install}, and turns them into a call of the
 * SQL procedure {@code outbox_adopt}. That procedure adopts an application's own outbox table: it
 * adds a trigger that forwards each insert to an outbox of Outbox Connect. The relay that has
 * published the application's table so far is called the previous relay.
 */
final class Adoption {

  private static final List<String> ARGUMENTS =
      List.of(
          "aggregate_type",
          "event_type",
          "columns",
          "header_columns",
          "slot_name",
          "publication_name",
          "waiting",
          "order_by",
          "send_unpublished",
          "send_updates",
          "send_early",
          "sample_rows",
          "max_pause",
          "timeout");

  /**
   * Tells {@code outbox_adopt} that its caller is outboxctl. If the procedure refuses the adoption,
   * the hint of its error then names command-line options instead of SQL arguments.
   */
  private static final String IDENTIFY = "SET outbox.caller = 'outboxctl'";

  @Option(
      names = "--adopt",
      paramLabel = "TABLE",
      order = 30,
      description =
          "Forward the inserts of an outbox table of your own. Stop its relay first, unless that is a one-table connector, which --connect finds and moves. The plan includes a rehearsal, which pauses the table's writers briefly and is rolled back.")
  private @Nullable String table;

  @Option(
      names = "--adopt-arg",
      paramLabel = "NAME=VALUE",
      order = 31,
      description =
          "An argument of outbox_adopt, such as aggregate_type=order, \"waiting=state = 'pending'\" or slot_name=debezium.")
  private Map<String, String> arguments = new LinkedHashMap<>();

  private @Nullable OneTableMove move;

  /**
   * Checks the options, and adds the schema to the table's name. Call this method before the
   * command changes the connection's search path, because an unqualified table name must be
   * resolved with the user's original search path.
   */
  void resolve(PostgresDatabase database) throws SQLException {
    if (!ARGUMENTS.containsAll(arguments.keySet()) || (table == null && !arguments.isEmpty())) {
      throw CommandException.usage(
          "Cannot use --adopt-arg " + arguments.keySet(),
          "give --adopt, and choose from " + ARGUMENTS);
    } else if (table != null) {
      table = qualify(database, table);
    }
  }

  /**
   * Looks for a one-table connector that relays the table. If there is one, the adoption takes over
   * its slot and its publication.
   */
  void findMove(Control control, ConnectorOptions options) throws SQLException {
    if (table == null
        || options.relay == Relay.POLLING
        || arguments.containsKey("send_unpublished")
        || arguments.containsKey("waiting")) {
      return;
    }
    move = OneTableMove.find(control, options, table, arguments.get("slot_name")).orElse(null);
    if (move != null) {
      move.check(options);
      arguments.put("slot_name", move.slot());
      arguments.put("publication_name", move.publication());
    }
  }

  Optional<OneTableMove> move() {
    return Optional.ofNullable(move);
  }

  /**
   * Chooses the outbox for the table, if the user has not named one. An adopted table keeps its
   * outbox. A table that brings a connector or a name of its own does not join an outbox with
   * another relay, because its events would then go to that relay's topics.
   *
   * @param usual the outbox that the command would choose without an adoption
   * @param home the default outbox
   */
  String chooseOutbox(
      PostgresDatabase database,
      ConnectorOptions options,
      List<Outbox> outboxes,
      Outbox usual,
      String home)
      throws SQLException {
    if (table == null || outboxes.isEmpty()) {
      return usual.table();
    }
    String adoptedBy = AdoptionEnd.outboxOf(database, table);
    if (adoptedBy != null || !hasSlot()) {
      return requireNonNullElse(adoptedBy, usual.table());
    }
    for (Outbox outbox : outboxes) {
      if (outbox.usesSlot() && outbox.slot().equals(arguments.get("slot_name"))) {
        return outbox.table();
      }
    }
    boolean hasOwnName =
        options.givenName().isPresent()
            && !usual.isPolled()
            && !options.identifier(Relay.CDC).equals(usual.slot());
    if (move == null && !hasOwnName) {
      return usual.table();
    } else if (outboxes.stream().noneMatch(each -> each.table().equals(home) && each.isInUse())) {
      return home;
    }
    return requireNonNull(
        database.text(
            "SELECT format('%I.%I', (parse_ident(?))[1], ?::text)", home, Roles.word(table)));
  }

  /** Refuses to move a connector to an outbox that has another relay. */
  void requireOwnOutbox(Outbox outbox) {
    if (move != null
        && outbox.isInUse()
        && (outbox.isPolled() || !outbox.slots().equals(List.of(move.slot())))) {
      throw CommandException.refused(
          "%s has another relay than connector [%s]".formatted(outbox.table(), move.connector()),
          "name a new outbox for %s with --outbox".formatted(table));
    }
  }

  static String qualify(PostgresDatabase database, String given) throws SQLException {
    String table = database.qualify(given);
    if (table == null) {
      throw CommandException.usage(
          "Table [%s] does not exist".formatted(given), "give --adopt as schema.table");
    }
    return table;
  }

  boolean isRequested() {
    return table != null;
  }

  /**
   * Whether the user has named the previous relay's slot with {@code --adopt-arg slot_name}. The
   * events that the previous relay has not delivered are then in that slot.
   */
  boolean hasSlot() {
    return arguments.containsKey("slot_name");
  }

  /**
   * Returns a copy of {@code outbox} in which the slot and the publication are those of the
   * previous relay. The caller uses this method if the outbox has no slot of its own yet. The
   * outbox then takes over the previous relay's slot and publication.
   */
  Outbox slotNames(PostgresDatabase database, Outbox outbox) throws SQLException {
    String slot = requireNonNull(arguments.get("slot_name"));
    if (move == null
        && !database.holds(
            "SELECT NOT active FROM pg_replication_slots WHERE slot_name = ? AND database = current_database()",
            slot)) {
      throw CommandException.refused(
          "Slot [%s] is in use, or does not exist in this database".formatted(slot),
          "delete the previous connector, and keep its slot; for a one-table connector, add --connect instead");
    }
    List<String> publications =
        arguments.containsKey("publication_name")
            ? List.of(arguments.get("publication_name"))
            : database.texts(
                "SELECT pubname FROM pg_publication_tables WHERE format('%I.%I', schemaname, tablename) = ?",
                table);
    if (publications.size() != 1) {
      throw CommandException.usage(
          "Expected one publication with %s, found %s".formatted(table, publications),
          "add --adopt-arg publication_name=NAME");
    }
    return outbox.with(slot, publications.get(0), 1);
  }

  /**
   * Tries the adoption as a dry run, in a transaction that is rolled back. The database either
   * refuses the adoption, or describes it in notices and warnings, which are added to the plan.
   *
   * @param preparation the SQL statements of the plan's earlier steps that the adoption depends on.
   *     They run first, in the same transaction.
   */
  void rehearse(Plan plan, String outbox, List<String> preparation) throws SQLException {
    PostgresDatabase database = plan.context().database();
    Map<String, String> rehearsed = new LinkedHashMap<>(arguments);
    if (move != null && OneTableMove.isActive(database, move.slot())) {
      if (move.hasBegun()) {
        return;
      }
      // A slot has only one reader, so rehearse the same adoption without the slot's events.
      rehearsed.keySet().removeAll(List.of("slot_name", "publication_name"));
      rehearsed.putAll(
          Map.of("send_unpublished", "false", "send_updates", "false", "send_early", "true"));
    }
    rehearsed.put("dry_run", "true");
    database.executeScript("BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL lock_timeout = '2s'");
    try {
      Sql.run(database, preparation, ignored -> {}, ignored -> {});
      Sql.run(database, List.of(IDENTIFY, call(outbox, rehearsed)), plan::note, plan::warn);
    } finally {
      database.executeScript("ROLLBACK");
    }
  }

  void plan(Plan plan, String outbox) {
    String call = call(outbox, arguments);
    Plan.Action adopt = () -> Sql.run(plan.context(), List.of(IDENTIFY, call));
    OneTableMove moved = move;
    plan.sql(
        "%s %s: forward its unpublished and new rows to %s%s"
            .formatted(
                moved == null
                    ? "Adopt"
                    : "Stop connector %s, and adopt".formatted(moved.connector()),
                table,
                outbox,
                hasSlot() ? ", with the events in slot " + arguments.get("slot_name") : ""),
        List.of(call),
        moved == null ? adopt : () -> moved.whileStopped(adopt));
    plan.warn(
        "From then on, an insert into %s fails if its event could not be delivered."
            .formatted(table));
  }

  private String call(String outbox, Map<String, String> given) {
    StringBuilder call =
        new StringBuilder(
            "CALL outbox_adopt(%s::regclass, outbox => %s::regclass"
                .formatted(Sql.literal(requireNonNull(table)), Sql.literal(outbox)));
    given.forEach((name, value) ->
        call.append(", %s => %s::%s".formatted(name, Sql.literal(value), typeOf(name))));
    return call + ");";
  }

  /**
   * Returns the SQL type to which an argument is cast. Without the cast, the argument would be an
   * untyped literal, and PostgreSQL could choose an overload of {@code outbox_adopt} that another
   * role has created.
   */
  private static String typeOf(String parameter) {
    return switch (parameter) {
      case "columns" -> "jsonb";
      case "header_columns" -> "text[]";
      case "send_unpublished", "send_updates", "send_early", "dry_run" -> "boolean";
      case "sample_rows" -> "integer";
      case "max_pause", "timeout" -> "interval";
      default -> "text";
    };
  }
}
