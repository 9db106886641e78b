package org.outboxconnect.internal.standby;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The state of a standby's copy of a failover slot, as far as it can be determined on the primary.
 * A failover slot is a logical slot that standbys synchronize, so that it survives a failover.
 *
 * <p>The standby reports the oldest {@code catalog_xmin} of its slots to the primary. The primary
 * shows the reported value on the physical slot through which the standby replicates. This class
 * compares the reported value with the {@code catalog_xmin} of the primary's failover slots:
 *
 * <ul>
 *   <li>{@link #FOLLOWS}: the reported value equals the oldest value of the outbox's failover
 *       slots, so the standby's copy appears to be up to date.
 *   <li>{@link #ABSENT}: the standby reports no value, or a newer one. A copy cannot be ahead of
 *       its original, so the standby has no copy.
 *   <li>{@link #STALE}: the reported value is older than that of every failover slot, although the
 *       standby has caught up with the WAL.
 *   <li>{@link #UNKNOWN}: the reported value is older than that of the outbox's slots, but the
 *       cause may be another failover slot or a lagging standby.
 * </ul>
 */
public enum StandbyCopy {
  FOLLOWS(""),
  UNKNOWN(""),
  ABSENT("it reports no logical slot, or none that is old enough to be a copy"),
  STALE("it keeps a slot of its own that does not advance, as a former primary does");

  /**
   * How long a state that suggests a fault has to last before it counts as a fault. Even a healthy
   * standby can look faulty for a while, because the {@code catalog_xmin} that it reports trails
   * the primary's.
   *
   * <p>With the default intervals, a copy catches up with the primary's slot within 40 seconds. But
   * the standby can also have a slot of its own that a connector reads. The {@code catalog_xmin} of
   * such a slot affects the reported value too, and takes up to 85 seconds to catch up.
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
    // A copy cannot advance before the standby has replayed the WAL up to the slot's position, so
    // an old catalog_xmin is normal on a lagging standby. Report STALE only with proof that the
    // standby has caught up. One proof is that the standby's xmin is no older than the oldest
    // catalog_xmin of the failover slots. That proof fails for a standby that used to be the
    // primary, because its leftover physical slots keep its xmin old. Therefore hasReplayed is
    // accepted as proof too.
    return catalogXmin > oldest && (hasReplayed || (xmin != null && xmin <= oldest))
        ? STALE
        : UNKNOWN;
  }

  /**
   * Whether this state suggests a fault, as {@link #ABSENT} and {@link #STALE} do. Such a state
   * counts as a fault only after it has lasted for {@link #PATIENCE} with an unchanged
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
