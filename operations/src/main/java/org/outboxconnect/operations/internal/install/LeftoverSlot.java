package org.outboxconnect.operations.internal.install;

import static org.outboxconnect.contract.internal.SuggestedCommand.outboxctl;

import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Registry;
import org.outboxconnect.operations.internal.server.Sql;
import org.outboxconnect.schema.SchemaScripts;

/**
 * Recognizes the slot and the publication that remain after the schema of an outbox was dropped.
 * Nothing in the database proves which outbox they belonged to, so {@code install} takes them over
 * only if the user names both, with {@code --slot} and {@code --publication}.
 */
public final class LeftoverSlot {

  /**
   * Finds the leftover slots. PostgreSQL does not record which publication is used with a slot, so
   * the query pairs each slot with the publication of the same name. The slot is a leftover if that
   * publication has no tables, and has the options that our script {@code admin/2_publication.sql}
   * sets.
   */
  private static final String SLOTS =
      """
      SELECT slot_name FROM pg_replication_slots JOIN pg_publication ON pubname = slot_name
      WHERE database = current_database() AND plugin = 'pgoutput' AND NOT temporary
        AND pubinsert AND pubviaroot AND NOT (pubupdate OR pubdelete OR pubtruncate OR puballtables)
        AND pubname NOT IN (SELECT pubname FROM pg_publication_tables)
      """;

  /** Until a connector has started, only the registry names its slot. */
  private static final String LISTED =
      """
      SELECT true FROM %1$s.outbox_slots WHERE slot_name = ?
      UNION ALL SELECT true FROM %1$s.outbox_registry WHERE ? ~ ('^' || slot_name || '(_[0-9]+_[0-9]+)?$') AND relay <> 'polling'
      """;

  private static final Pattern SHARD = Pattern.compile("(.+)_(\\d+)_\\d+");

  private LeftoverSlot() {}

  /**
   * Whether every slot of an outbox is a leftover slot that no installation has registered, and the
   * outbox's publication has the same name as its slot.
   */
  static boolean fits(PostgresDatabase database, Outbox outbox) throws SQLException {
    if (!outbox.slot().equals(outbox.publication())
        || !database.texts(SLOTS).containsAll(outbox.slots())) {
      return false;
    }
    for (String slot : outbox.slots()) {
      if (isRegistered(database, slot)) {
        return false;
      }
    }
    return true;
  }

  /**
   * Returns a hint that tells the user how to take over the leftover slots. The result is empty
   * unless the database has leftover slots, and they all belonged to one outbox.
   */
  public static Optional<String> remedy(Context context) throws SQLException {
    PostgresDatabase database = context.database();
    List<Outbox> found =
        database.texts(SLOTS).stream().map(LeftoverSlot::outboxOf).distinct().toList();
    return found.size() == 1 && fits(database, found.get(0))
        ? Optional.of(remedy(context, found.get(0)))
        : Optional.empty();
  }

  static String remedy(Context context, Outbox outbox) throws SQLException {
    // Include --connect in the hint if something is reading the slot. In that case, install needs
    // access to Kafka Connect, because only the settings of the connector that reads the slot show
    // which outbox the slot belongs to.
    boolean needsConnect =
        context.hasConnect() || !outbox.slots(context.database(), "active").isEmpty();
    String install =
        "install%s --slot %s --publication %s%s"
            .formatted(
                needsConnect ? " --connect URL" : "",
                outbox.slot(),
                outbox.publication(),
                outbox.shards() > 1 ? " --shards " + outbox.shards() : "");
    return "slot [%s] and its empty publication seem to remain from a schema that was dropped. If they were this outbox's, run %s"
        .formatted(outbox.slot(), outboxctl(install));
  }

  private static Outbox outboxOf(String slot) {
    Matcher shard = SHARD.matcher(slot);
    Outbox outbox = Outbox.unregistered("outbox");
    return shard.matches() && shard.group(2).matches("[2-9]|[1-5]\\d|6[0-4]")
        ? outbox.with(shard.group(1), shard.group(1), Integer.parseInt(shard.group(2)))
        : outbox.with(slot, slot, 1);
  }

  /**
   * Whether an installation in this database has registered the slot, or has a registry that cannot
   * be read. In both cases, the slot does not count as a leftover. It may belong to an existing
   * installation whose publication has merely lost its tables, and {@code outboxctl recover}
   * repairs such a publication.
   */
  private static boolean isRegistered(PostgresDatabase database, String slot) throws SQLException {
    for (String home : Migrations.homes(database, SchemaScripts.OUTBOX)) {
      boolean mayRead = database.mayRead(home, "outbox_slots");
      if (mayRead && isMigratedAgain(database, home, slot)) {
        continue;
      }
      if (!mayRead || database.holds(LISTED.formatted(Sql.identifier(home)), slot, slot)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Whether an entry for the slot in {@code outbox_slots} must be ignored, because it can only be a
   * side effect of the migrations.
   *
   * <p>Suppose that the schema was dropped, the slot remained, and the migrations then ran again.
   * Migration V5 cannot tell this new installation from an upgrade, so it records any existing slot
   * that has the default name. The slot then has an entry, although it is a leftover.
   *
   * <p>This method assumes such a side effect if {@code home} is the schema that this command works
   * on, and none of the outboxes in that schema uses the slot.
   */
  private static boolean isMigratedAgain(PostgresDatabase database, String home, String slot)
      throws SQLException {
    return database.holds("SELECT current_schema() = ?", home)
        && Registry.all(database).stream()
            .noneMatch(outbox -> outbox.slots().contains(slot) && outbox.usesSlot());
  }
}
