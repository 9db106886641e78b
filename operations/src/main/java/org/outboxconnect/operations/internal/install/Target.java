package org.outboxconnect.operations.internal.install;

import static java.util.Objects.requireNonNullElse;

import java.sql.SQLException;
import java.util.Locale;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.render.ConnectorOptions;
import org.outboxconnect.operations.internal.render.Relay;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Readers;
import org.outboxconnect.operations.internal.server.Registry;
import org.outboxconnect.operations.internal.server.Sql;

/**
 * The outbox that {@code install} sets up. {@link #choose} also checks that the outbox does not
 * take over another service's slot or publication.
 *
 * @param current the outbox's current state. If the outbox does not exist yet, this is the state
 *     that it will have when it has just been created
 * @param planned the same state, but with the slot and publication names that the outbox will have
 *     after the installation
 * @param inUse whether the outbox already has a relay or a publication
 */
record Target(Outbox current, Relay relay, Outbox planned, boolean inUse) {

  private static final String SWITCHING = "follow docs/operations/switching-relays.md";
  static final String OTHER_NAME =
      "give this service its own names with --name, or with --slot and --publication";

  static Target choose(Context context, ConnectorOptions options, Outbox current, Adoption adoption)
      throws SQLException {
    PostgresDatabase database = context.database();
    boolean usesSlot = current.usesSlot();
    Relay relay = relay(database, options, current, usesSlot, adoption);
    options.check(relay);
    boolean inUse = current.isInUse();
    if (relay == Relay.POLLING) {
      return new Target(current, relay, current, inUse);
    } else if (usesSlot) {
      if (Outbox.isUsablePublication(current.publication())) {
        // Refuse options that would change the outbox's slot, publication or number of shards. This
        // check is skipped if no connector can use the current publication's name, for example
        // because the name has uppercase letters. For such a name, install stops at a later step,
        // and tells the user to replace the publication with outboxctl recover.
        requireSameNames(options, current);
      }
      return new Target(current, relay, current, true);
    } else if (adoption.hasSlot()) {
      Outbox taken = adoption.slotNames(database, current);
      requireSameNames(options, taken);
      if (!Outbox.isUsablePublication(taken.publication())) {
        throw Outbox.unusablePublication(
            taken.publication(),
            "if Debezium created it, give its name in lower case; otherwise run install without --adopt and --adopt-arg first, so that the outbox gets its own slot, and then repeat this command");
      }
      return new Target(current, relay, taken, false);
    }
    Target target =
        new Target(current, relay, options.names(current).requireUsablePublication(), false);
    boolean namesBoth = options.slot != null && options.publication != null;
    if (LeftoverSlot.fits(database, target.planned)) {
      target.requireConfirmedLeftover(context, namesBoth);
      return target;
    }
    boolean isRegistered =
        target.planned.equals(current)
            && database.holds("SELECT to_regclass(?) IS NOT NULL", current.table());
    target.requireFreeNames(database, isRegistered || namesBoth);
    return target;
  }

  private static Relay relay(
      PostgresDatabase database,
      ConnectorOptions options,
      Outbox current,
      boolean usesSlot,
      Adoption adoption)
      throws SQLException {
    if (current.relay().equals("switching")) {
      throw CommandException.refused(current.table() + " is switching between relays", SWITCHING);
    }
    Relay existing =
        current.relay().equals("polling") ? Relay.POLLING : usesSlot ? Relay.CDC : null;
    if (existing != null && options.relay != null && existing != options.relay) {
      throw CommandException.refused(
          "%s already has a %s relay"
              .formatted(current.table(), existing.name().toLowerCase(Locale.ROOT)),
          SWITCHING);
    } else if (existing != null) {
      return existing;
    }
    // The registry names no relay for this outbox, and the default is CDC. However, the polling
    // relay of earlier releases does not register, so such a relay may be reading the table. If
    // install created a slot and a CDC connector, both relays would send its events. So if the
    // table seems to be in use, the user has to choose the relay with --relay.
    if (options.relay != Relay.POLLING
        && database.holds("SELECT to_regclass(?) IS NOT NULL", current.table())) {
      boolean hasRows = database.holds("SELECT EXISTS (SELECT FROM " + current.table() + ")");
      if (options.relay == null
          && !adoption.isRequested()
          && ((hasRows && !isFirstInstallation(database, current))
              || Readers.hasPoller(database))) {
        throw CommandException.usage(
            current.table() + " is in use, and its relay is not registered",
            "add --relay polling if a polling connector reads it, and --relay cdc if this is its first installation");
      }
    }
    return requireNonNullElse(options.relay, Relay.CDC);
  }

  /**
   * Whether the outbox table contains only transient events that wait for their first relay. Such
   * rows do not indicate that a polling relay reads the table. Before V37, they have a flag in
   * {@code outbox_fallback}.
   */
  private static boolean isFirstInstallation(PostgresDatabase database, Outbox outbox)
      throws SQLException {
    if (database.hasOur("outbox_registry") && Registry.isConverted(database)) {
      return database.holds(
          "SELECT NOT EXISTS (SELECT FROM %s WHERE published_at IS NOT NULL OR transient IS NOT TRUE)"
              .formatted(outbox.table()));
    }
    return database.hasOur("outbox_fallback")
        && database.holds(
            "SELECT NOT EXISTS (SELECT FROM %s AS event WHERE published_at IS NOT NULL OR NOT EXISTS (SELECT FROM outbox_fallback AS flag WHERE flag.outbox_table = %s::regclass AND flag.position = event.position))"
                .formatted(outbox.table(), Sql.literal(outbox.table())));
  }

  private static void requireSameNames(ConnectorOptions options, Outbox names) {
    if (!requireNonNullElse(options.slot, names.slot()).equals(names.slot())
        || !requireNonNullElse(options.publication, names.publication()).equals(names.publication())
        || requireNonNullElse(options.shards, names.shards()) != names.shards()) {
      throw CommandException.refused(
          "%s uses slot [%s], publication [%s] and %d shard(s), and install does not change these"
              .formatted(names.table(), names.slot(), names.publication(), names.shards()),
          "omit these options; docs/operations/sharding.md covers resharding");
    }
  }

  /**
   * Whether the outbox takes over a slot that remains from an earlier installation whose schema was
   * dropped; see {@link LeftoverSlot}.
   */
  boolean takesLeftoverSlot(PostgresDatabase database) throws SQLException {
    return relay == Relay.CDC && !inUse && LeftoverSlot.fits(database, planned);
  }

  private void requireConfirmedLeftover(Context context, boolean isConfirmed) throws SQLException {
    if (!isConfirmed) {
      throw CommandException.refused(
          "Slot [%s] exists, and %s has no record of it".formatted(planned.slot(), planned.table()),
          LeftoverSlot.remedy(context, planned) + "; otherwise " + OTHER_NAME);
    }
  }

  /**
   * Refuses if a planned slot or publication already exists. There is one exception: the outbox may
   * share the existing slot of other outboxes if {@code mayJoin} is true. That is the case if the
   * outbox's registry entry already names that slot, or if the user has given both {@code --slot}
   * and {@code --publication}.
   */
  private void requireFreeNames(PostgresDatabase database, boolean mayJoin) throws SQLException {
    for (int shard = 0; shard < planned.shards(); shard++) {
      String slot = planned.slots().get(shard);
      String publication = planned.publications().get(shard);
      boolean slotExists =
          database.holds("SELECT true FROM pg_replication_slots WHERE slot_name = ?", slot);
      boolean canJoin = slotExists && isOutboxSlot(database, slot, publication);
      if (mayJoin && canJoin) {
        continue;
      }
      PublishedTable oneTable = PublishedTable.in(database, publication).orElse(null);
      if (oneTable != null) {
        throw CommandException.refused(
            "Publication [%s] belongs to the one-table outbox %s"
                .formatted(publication, oneTable.table()),
            "to keep that setup, add --one-table --outbox %1$s; to move it to the full installation, add --adopt %1$s; otherwise %2$s"
                .formatted(oneTable.shellWord(), OTHER_NAME));
      } else if (slotExists) {
        throw CommandException.refused(
            "Slot [%s] exists on this server and does not belong to %s"
                .formatted(slot, planned.table()),
            canJoin
                ? "to share that slot's connector, add --slot %s --publication %s; otherwise %s"
                    .formatted(planned.slot(), planned.publication(), OTHER_NAME)
                : OTHER_NAME);
      } else if (database.holds("SELECT true FROM pg_publication WHERE pubname = ?", publication)) {
        throw CommandException.refused(
            "Publication [%s] exists and does not belong to %s"
                .formatted(publication, planned.table()),
            OTHER_NAME);
      }
    }
  }

  private static boolean isOutboxSlot(PostgresDatabase database, String slot, String publication)
      throws SQLException {
    return database.hasOur("outbox_shards")
        && database.holds(
            "SELECT true FROM outbox_shards WHERE slot_name = ? AND publication_name = ? AND outbox_relay_obstacle(outbox_table) IS NULL",
            slot,
            publication);
  }
}
