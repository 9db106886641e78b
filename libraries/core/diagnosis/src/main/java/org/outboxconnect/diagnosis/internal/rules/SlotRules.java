package org.outboxconnect.diagnosis.internal.rules;

import static org.outboxconnect.diagnosis.internal.rules.Situation.reached;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import org.outboxconnect.diagnosis.internal.sample.Capture;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;
import org.outboxconnect.diagnosis.internal.watch.OutboxMode;
import org.outboxconnect.diagnosis.internal.watch.OutboxWatch;
import org.outboxconnect.internal.standby.StandbyCopy;

/**
 * The monitor's rules that detect faults of a slot or its publication. These rules apply whether or
 * not the slot advances.
 */
final class SlotRules {

  /** The warning about the events that are lost if an operator drops a slot. */
  static final String DROP_WARNING =
      "Dropping a slot loses every transient and WAL-message event that it has not delivered; schema/recovery/retire_slot.sql copies them to the table first";

  static final String RESTORES_COPIES = ", which reports how many safety copies it restores";

  /**
   * Tells the operator which events to write again after a slot was lost. {@code outboxctl recover}
   * restores the events that it can, and reports a possible gap if others may be missing. The
   * operator should write only those missing events again, because an event that is both restored
   * and written again would arrive twice.
   */
  static final String WRITE_ONLY_THE_GAP =
      "Write events again only if recover reports a possible gap, and only those missing from that gap (docs/operations/slot-recovery.md#what-can-still-be-lost)";

  private SlotRules() {}

  /**
   * Detects a lost slot, which is a slot that PostgreSQL has invalidated. This needs its own rule,
   * because a lost slot has no WAL positions. A rule that computed the lag from those positions
   * would find the slot healthy.
   */
  static Optional<Judgement> lost(Situation now) {
    if (!now.slot().isLost()) {
      return Optional.empty();
    }
    String reason = now.slot().wal().invalidationReason();
    String prevention =
        "idle_timeout".equals(reason)
            ? "raise idle_replication_slot_timeout"
            : "schedule outboxctl spill or raise max_slot_wal_keep_size";
    String ofOtherProgram =
        now.outboxes().isEmpty()
            ? ". If the slot belongs to another program than an outbox, replace it as that program's manual says instead"
            : "";
    return now.draft(FindingKind.SLOT_LOST, Severity.CRITICAL)
        .because(
            "Delivery has stopped, and the slot can never be read again",
            "PostgreSQL %s"
                .formatted(
                    reason == null
                        ? "removed WAL that it needed"
                        : "invalidated it (%s)".formatted(reason)))
        .doing(
            "Replace the slot with " + now.recover() + RESTORES_COPIES,
            WRITE_ONLY_THE_GAP,
            "Find out why the slot was not read, and " + prevention + ofOtherProgram);
  }

  static Optional<Judgement> publication(Situation now) {
    return now.outboxes().stream()
        .flatMap(outbox -> publicationFault(outbox).stream())
        .findFirst()
        .flatMap(
            fault ->
                now.draft(FindingKind.PUBLICATION_WRONG, Severity.CRITICAL)
                    .because("Events are not being published", "%s".formatted(fault))
                    .doing(
                        "Do not recreate the publication or drop the slot by hand: that loses the slot's undelivered events",
                        "Repair both and resend the fallback rows with " + now.recover(),
                        "Find out when the publication changed, and resubmit the transient events that were written within a second of that change"));
  }

  /**
   * Detects a connector of the one-table setup whose publication has no table, if no table is known
   * to belong there. Such a connector keeps running, and its heartbeats keep the slot healthy.
   */
  static Optional<Judgement> emptyPublication(Situation now) {
    return now.connector()
        .map(ConnectSample::capture)
        .filter(capture -> capture.hasOneTableHeartbeat() && now.outboxes().isEmpty())
        .map(Capture::publication)
        .filter(now.server().discovery().emptyPublications()::contains)
        .flatMap(
            name ->
                now.draft(FindingKind.PUBLICATION_WRONG, Severity.CRITICAL)
                    .because(
                        "Events are not being published",
                        "publication [%s] has no table".formatted(name))
                    .doing(
                        OneTableAdvice.forEmptyPublication(
                            now.slot().name(), name, now.commands())));
  }

  static Optional<String> publicationFault(OutboxSample outbox) {
    OutboxWatch watch = outbox.watch();
    boolean rows =
        watch.mode()
            != OutboxMode.WAL_MESSAGE; // WAL messages arrive whatever tables the publication lists.
    return outbox
        .publication()
        .value()
        .filter(found -> !found.exists() || (rows && !(found.hasTable() && found.inserts())))
        .map(
            found ->
                "publication [%s] %s (%s.%s)"
                    .formatted(
                        found.name(),
                        !found.exists()
                            ? "does not exist"
                            : found.hasTable()
                                ? "does not publish inserts"
                                : "does not contain the outbox",
                        watch.schema(),
                        watch.table()));
  }

  /**
   * Detects a slot whose xmin or catalog_xmin is so old that it holds back vacuum. A lost slot is
   * ignored: it still shows these values, but does not hold back vacuum.
   */
  static Optional<Judgement> horizon(Situation now) {
    SlotSample.Holds holds = now.slot().holds();
    long age =
        Math.max(
            Objects.requireNonNullElse(holds.xminAge(), 0L),
            Objects.requireNonNullElse(holds.catalogXminAge(), 0L));
    if (now.slot().isLost() || age < now.limits().horizonWarning()) {
      return Optional.empty();
    }
    return now.draft(
            FindingKind.HORIZON,
            age >= now.limits().horizonCritical() ? Severity.CRITICAL : Severity.WARNING)
        .count("horizon_age_transactions", age)
        .because("Tables are bloating", "the slot prevents vacuum from removing old row versions")
        .doing(
            "Let its %s catch up, or end the transaction that pins it".formatted(now.reader()),
            "Watch the distance to wraparound: `SELECT datname, age(datfrozenxid) FROM pg_database`",
            DROP_WARNING);
  }

  /**
   * Detects a standby's logical slot that is neither in use nor synced from the primary. Such a
   * slot is typically left over from when the standby was the primary. The leftover slot retains
   * WAL, and also prevents PostgreSQL from syncing the primary's slot to this standby.
   */
  static Optional<Judgement> orphaned(Situation now) {
    if (!now.server().isStandby()
        || !now.isLogical()
        || now.slot().isSyncedCopy()
        || now.isActive()
        || !reached(now.inactive(), now.limits().inactiveWarning())) {
      return Optional.empty();
    }
    return now.draft(FindingKind.SLOT_ORPHANED, Severity.WARNING)
        .seconds("inactive", now.inactive())
        .because(
            "WAL is accumulating on this standby",
            "it has an unused logical slot that is not synced from the primary")
        .doing(
            "Check whether this server was the primary, and whether any connector reads from it",
            "If not, drop the slot on this standby only; events that no other slot has delivered are lost with it",
            "Check that the primary's slot is then synced: `SELECT slot_name, synced FROM pg_replication_slots`");
  }

  /**
   * Detects that a standby has no usable copy of one of the primary's failover slots. A failover
   * slot is a slot that PostgreSQL should sync to the standbys. This rule examines the primary. One
   * possible cause of the fault is the leftover slot that {@link #orphaned} detects on the standby.
   */
  static Optional<Judgement> unsynced(Situation now) {
    Duration lasted = now.history().unsynced();
    if (!reached(lasted, StandbyCopy.PATIENCE)
        || !reached(lasted, now.limits().inactiveWarning())) {
      return Optional.empty();
    }
    return now.draft(FindingKind.SLOT_ORPHANED, Severity.WARNING)
        .because(
            "A failover can lose events. "
                + now.server().copyOn(now.slot()).problem(now.slot().name()))
        .doing(
            "Before you promote it, " + StandbyCopy.FIX,
            "If the primary's slot was recreated, the standby's own slot holds the only copy of its undelivered transient events: write them again before you drop it",
            "Check on the standby that the slot is then synced and not temporary: `SELECT slot_name, synced, temporary FROM pg_replication_slots`");
  }

  /**
   * Detects a slot of the one-table setup that no standby can synchronize, although the server has
   * a standby. The flag is unknown before PostgreSQL 17.
   */
  static Optional<Judgement> withoutFailover(Situation now) {
    if (!now.isOneTable()
        || now.slot().isLost()
        || !now.server().discovery().hasStandby()
        || !Boolean.FALSE.equals(now.slot().flags().failover())) {
      return Optional.empty();
    }
    return now.draft(FindingKind.SLOT_ORPHANED, Severity.WARNING)
        .because(
            "A failover can lose events",
            "the slot lacks the failover flag, so the standby cannot synchronize it")
        .doing(
            now.commands().request("Keep the slot, and stop the connector", "PUT", "/stop"),
            "Set the flag, as a role with REPLICATION: "
                + now.commands().enableFailover(now.slot()),
            now.commands().request("Resume the connector", "PUT", "/resume"),
            "Check the standby's settings (docs/operations/failover.md#prepare)");
  }

  static Optional<Judgement> unexpected(Situation now) {
    if (now.expectations().slots().isEmpty() || now.isExpected()) {
      return Optional.empty();
    }
    return now.draft(FindingKind.SLOT_UNEXPECTED, Severity.WARNING)
        .because(
            "An unexpected slot can fill the disk",
            "this one is not in slots.expected, and no registered outbox uses it")
        .doing(
            "Find its owner: `SELECT slot_name, database, plugin, active_pid FROM pg_replication_slots`",
            "If it is in use, add it to slots.expected or slots.exclude",
            "Otherwise drop it; every change that its reader has not received is lost with it");
  }
}
