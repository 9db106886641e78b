package org.outboxconnect.internal.standby;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The state of a standby's copy of a failover slot, as far as it can be determined on the primary.
 * A failover slot is a logical slot that standbys synchronize, so that it survives a failover. The
 * standby reports the oldest {@code catalog_xmin} of its slots to the primary. The primary shows
 * that value on the physical slot through which the standby replicates. This class compares that
 * value with the {@code catalog_xmin} of the primary's own failover slots.
 */
public enum StandbyCopy {
  FOLLOWS(""),
  UNKNOWN(""),
  ABSENT("it reports no logical slot, or none that is old enough to be a copy"),
  STALE("it keeps a slot of its own that does not advance, as a former primary does");

  /**
   * How long a healthy standby can look faulty. With the default intervals, a copy catches up with
   * the primary's slot within 40 seconds. A slot that a connector reads on the standby catches up
   * within 85 seconds.
   */
  public static final Duration PATIENCE = Duration.ofSeconds(90);

  /** How to repair a missing or stale copy, as an imperative without a full stop. */
  public static final String FIX =
      "read pg_replication_slots on that standby. Drop there a slot of the same name that is invalidated or not synced, and unused physical slots; otherwise check sync_replication_slots, hot_standby_feedback and its log (docs/operations/failover.md#when-the-old-primary-returns)";

  private final String sign;

  StandbyCopy(String sign) {
    this.sign = sign;
  }

  /**
   * Assesses a standby's copy at one moment. Each number is the age of a transaction ID, counted in
   * transactions, so a larger number means an older ID.
   *
   * @param hasReplayed whether the standby is known to have replayed the WAL up to the oldest
   *     restart_lsn of the failover slots. Only a role with pg_read_all_stats can find that out.
   * @param xmin the age of the physical slot's xmin
   * @param catalogXmin the age of the physical slot's catalog_xmin
   * @param own the age of the oldest catalog_xmin of the outbox's failover slots
   * @param oldest the age of the oldest catalog_xmin of all failover slots on the primary. Slots
   *     that do not belong to the outbox matter too, because the standby copies every failover slot
   */
  public static StandbyCopy of(
      boolean hasReplayed, @Nullable Long xmin, @Nullable Long catalogXmin, long own, long oldest) {
    if (catalogXmin == null || catalogXmin < own) {
      return ABSENT;
    } else if (catalogXmin == own) {
      return FOLLOWS;
    }
    // The copy is stale if the standby's catalog_xmin is older than that of every failover slot,
    // although the standby has caught up. A lagging standby is not at fault, because a copy cannot
    // advance before the standby has replayed the WAL up to the slot's position. A recent xmin
    // proves that the standby has caught up. If the standby is a former primary, however, its
    // leftover physical slots keep the xmin old, so hasReplayed is accepted as proof too.
    return catalogXmin > oldest && (hasReplayed || (xmin != null && xmin <= oldest))
        ? STALE
        : UNKNOWN;
  }

  /**
   * Whether this state is a fault once it has lasted for {@link #PATIENCE} with an unchanged
   * catalog_xmin.
   */
  public boolean isSuspect() {
    return !sign.isEmpty();
  }

  /** Describes the fault, given the name of the standby's physical slot. */
  public String problem(String standby) {
    return "The standby of physical slot [%s] shows no sign of a usable failover slot: %s"
        .formatted(standby, sign);
  }
}
