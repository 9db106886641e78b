package org.outboxconnect.operations.internal.install;

import static org.outboxconnect.contract.internal.SuggestedCommand.outboxctl;

import java.sql.SQLException;
import java.util.List;
import java.util.stream.Collectors;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.render.ConnectorOptions;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Registry;
import org.outboxconnect.operations.internal.server.Roles;
import org.outboxconnect.operations.internal.server.Sql;
import org.outboxconnect.schema.internal.admin.PostgresAdmin;

/**
 * Corrects the table {@code outbox_registry} when it does not match this database, for example
 * after the database was copied or its tables were truncated. The commands of {@code outboxctl}
 * make these corrections first, because they derive all their other changes from the contents of
 * the registry.
 *
 * <p>A command collects the changes that it is going to make in a {@code Plan}. The methods whose
 * names start with {@code plan} only add steps to that plan, and do not change the database
 * themselves.
 */
public final class Registration {

  private static final String UNOWNED =
      """
      SELECT format('%s.%I', relnamespace::regnamespace, relname) FROM outbox_registry JOIN pg_class ON oid = outbox_table
      JOIN pg_attribute ON attrelid = outbox_table AND attname = 'position' AND attidentity <> ''
      WHERE relowner <> (SELECT relowner FROM pg_class WHERE oid = 'outbox_registry'::regclass) ORDER BY 1
      """;

  private static final String DETACH =
      """
      DELETE FROM outbox_slots WHERE slot_name IN (%2$s);
      DELETE FROM outbox_heartbeat WHERE slot_name IN (%2$s);
      SELECT outbox_clear_gap(%1$s::regclass);
      """;

  private static final String DETACH_BEFORE_V37 =
      """
      UPDATE outbox_registry SET retired_after = NULL WHERE outbox_table = %1$s::regclass;
      DELETE FROM outbox_marks WHERE outbox_table = %1$s::regclass;
      """;

  /** The safety copies belong to events that the slot of the original database delivers. */
  private static final String DETACH_COPIES =
      """
      DELETE FROM outbox_copies WHERE outbox_table = %1$s::regclass;
      DELETE FROM outbox_copying WHERE slot_name IN (%2$s);
      """;

  /** Lets {@code outbox_cdc_resume} accept the offset whose record was truncated too. */
  private static final String ACCEPT_OFFSET =
      """
      INSERT INTO outbox_runs SELECT md5(slot_name)::uuid, slot_name, 0, now() FROM outbox_shards
      WHERE outbox_table = %s::regclass AND slot_name NOT IN (SELECT slot_name FROM outbox_runs);
      """;

  private Registration() {}

  /**
   * If the tables and functions of an installation have different owners, plans to give them the
   * same owner again. The functions fail while the owners differ.
   */
  static void planOwners(Plan plan) throws SQLException {
    PostgresDatabase database = plan.context().database();
    if (new PostgresAdmin(database).hasSplitOwners()) {
      plan.sql(
          "Give the outbox's tables and functions the same owner again",
          Sql.files(Registry.home(database) + ".outbox", OutboxSetup.ROLES));
    }
    if (!Registry.isConverted(database)) {
      // V36 must alter every outbox, and refuses one that belongs to another role.
      for (String table : database.texts(UNOWNED)) {
        plan.sql(
            "Give %s the owner of the installation".formatted(table),
            Sql.files(table, OutboxSetup.ROLES));
      }
    }
  }

  /**
   * Refuses the command if the installation does not belong to its owner role, such as {@code
   * outbox_owner_shop}. That can happen after a database restore.
   */
  public static void requireOwners(PostgresDatabase database) throws SQLException {
    Roles roles = Roles.find(database).orElse(null);
    if (roles != null && roles.haveLostOwnership(database)) {
      throw CommandException.refused(
          roles.lostOwnershipProblem(),
          "first run " + outboxctl("install") + ", which repairs the owners");
    }
  }

  /**
   * Plans to register the outboxes again if the registry is empty, as it is after a TRUNCATE of all
   * tables.
   */
  public static void planRestore(Plan plan) throws SQLException {
    PostgresDatabase database = plan.context().database();
    List<Outbox> lost = Registry.lost(database);
    if (lost.isEmpty()) {
      return;
    }
    // Register all outboxes in one transaction. With separate transactions, an interruption could
    // leave the registry partly filled. A later run would not add the remaining outboxes, because
    // this method repairs only an empty registry.
    StringBuilder sql = new StringBuilder();
    // The positions in these tables may have been reset together with the registry.
    for (String table : List.of("outbox_baselines", "outbox_unsettled")) {
      if (database.hasOur(table)) {
        sql.append("DELETE FROM %s;\n".formatted(table));
      }
    }
    for (Outbox outbox : lost) {
      sql.append(outbox.registration()).append('\n');
      if (database.hasOur("outbox_runs")) {
        sql.append(ACCEPT_OFFSET.formatted(Sql.literal(outbox.table())));
      }
      if (outbox.isPolled()) {
        sql.append(
            "SELECT outbox_set_relay('polling'::text, outbox => %s::regclass);\n"
                .formatted(Sql.literal(outbox.table())));
      } else if (outbox.usesSlot() && !Registry.isConverted(database)) {
        sql.append(
            "SELECT outbox_slot_made(%s::name, %s::name, true, %d);\n"
                .formatted(
                    Sql.literal(outbox.slot()),
                    Sql.literal(outbox.publication()),
                    outbox.shards()));
      }
    }
    plan.note("The registry is empty, as after a TRUNCATE of all tables.");
    plan.sql(
        "Register %s again, with the slots and publications that were registered before"
            .formatted(lost.stream().map(Outbox::table).collect(Collectors.joining(", "))),
        List.of(sql.toString()));
  }

  /** Returns the hint for an outbox whose slot belongs to another database. */
  public static String remedyForCopy(PostgresDatabase database) {
    return "give this copy its own relay and topics with %s; if it replaces the original, give the original's pattern instead"
        .formatted(
            outboxctl(
                "install --connect URL --name outbox_%1$s --topic-pattern '%1$s.${aggregate_type}.events'"
                    .formatted(Roles.word(database.url().database()))));
  }

  /** Returns the error for an outbox whose slot belongs to another database. */
  public static CommandException copy(PostgresDatabase database, Outbox outbox, String original) {
    return CommandException.refused(
        "Slot [%s] of %s belongs to database [%s], so this database seems to be a copy of that one"
            .formatted(outbox.slot(), outbox.table(), original),
        remedyForCopy(database));
  }

  /**
   * Plans to give the outboxes of a copied database a new slot name. In such a copy, the registry
   * still names the slot of the original database. Other tables of the copy still hold that slot's
   * state, such as its heartbeats. The planned step registers the new name in the copy, and deletes
   * the state of the original's slot from those tables.
   */
  static void planDetach(Plan plan, Outbox selected, ConnectorOptions options) throws SQLException {
    PostgresDatabase database = plan.context().database();
    String original = selected.original(database);
    if (original == null) {
      return;
    }
    String slot = options.names(selected).slot();
    List<String> slots = selected.perShard(slot);
    if (database.holds(
        "SELECT true FROM pg_replication_slots WHERE slot_name = ANY (?::name[])", slots)) {
      throw copy(database, selected, original);
    } else if (plan.context().hasConnect() && !options.hasTopicPattern()) {
      throw CommandException.usage(
          "This database seems to be a copy of [%s], and its connector could publish to that database's topics. Nothing was changed"
              .formatted(original),
          "name other topics, as in --topic-pattern 'copy.${aggregate_type}.events'; if this database replaces the original, give the original's pattern, by default '${aggregate_type}.events'");
    }
    StringBuilder sql = new StringBuilder();
    for (Outbox outbox : Registry.all(database)) {
      if (outbox.slots().equals(selected.slots())) {
        String old = outbox.slots().stream().map(Sql::literal).collect(Collectors.joining(", "));
        sql.append(detach(database).formatted(Sql.literal(outbox.table()), old));
        sql.append(outbox.with(slot, outbox.publication(), outbox.shards()).registration())
            .append('\n');
      }
    }
    plan.sql(
        "Register %s with slot %s instead of slot %s, which stays with database %s"
            .formatted(selected.table(), slot, selected.slot(), original),
        List.of(sql.toString()));
    if (!plan.context().hasConnect()) {
      plan.warn(
          "Give the copy's connector its own topics, or the copy's events and its pending rows go to those of %s."
              .formatted(original));
    }
    plan.warn("Both databases keep the same roles.");
    if (!Registry.isConverted(database)) {
      plan.warn(
          "If this database is not a copy, the transient events of its former slot are lost.");
    }
  }

  /** Returns the statements that delete the state of a slot, in the installed schema version. */
  private static String detach(PostgresDatabase database) throws SQLException {
    return (Registry.isConverted(database) ? "" : DETACH_BEFORE_V37)
        + (database.qualify("outbox_copies") != null ? DETACH_COPIES : "")
        + (database.hasOur("outbox_baselines")
            ? "DELETE FROM outbox_baselines WHERE outbox_table = %1$s::regclass;\n"
            : "")
        + DETACH;
  }
}
