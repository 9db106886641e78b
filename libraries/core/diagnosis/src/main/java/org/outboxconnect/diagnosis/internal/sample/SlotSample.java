package org.outboxconnect.diagnosis.internal.sample;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * One replication slot at one moment. Temporary slots are not sampled.
 *
 * @param identity its name, type and database
 * @param use whether it is active
 * @param holds the WAL and row versions that it retains
 * @param wal whether the retained WAL is at risk of removal
 * @param flags its options for failover and two-phase commit
 * @param sender the walsender that streams the slot to its consumer; a reading without a value
 *     ({@code NOT_APPLICABLE}) if the slot is inactive
 */
public record SlotSample(
    Identity identity, Use use, Holds holds, Wal wal, Flags flags, Reading<WalSender> sender) {

  /**
   * A slot's name, type and database.
   *
   * @param name the slot's name, which is unique on the server
   * @param logical false for a physical slot
   * @param plugin output plugin; null if physical
   * @param database database that it decodes; null if physical
   * @param inOtherDatabase whether that is another database than the polled one
   */
  public record Identity(
      String name,
      boolean logical,
      @Nullable String plugin,
      @Nullable String database,
      boolean inOtherDatabase) {}

  /**
   * Whether a slot is active.
   *
   * @param active whether a process holds the slot. This does not prove that the process consumes
   *     any WAL
   * @param pid that process; null if none
   * @param inactiveFor how long it has been inactive, as the server reports it; null while the slot
   *     is active, and before PostgreSQL 17. A server restart resets this time. For a standby's
   *     copy of a slot, the value is the time since the copy was last synchronized.
   */
  public record Use(boolean active, @Nullable Integer pid, @Nullable Duration inactiveFor) {}

  /**
   * The WAL and row versions that a slot retains.
   *
   * @param restart the slot's restart_lsn, which is the oldest WAL that the slot needs; null if the
   *     slot never reserved WAL, or has lost its WAL
   * @param confirmed the LSN that its consumer has confirmed; null if physical
   * @param xminAge age of the oldest row version kept, in transactions; null if none
   * @param catalogXminAge age of the oldest catalog row version kept; null if none. A lost slot
   *     still shows an age, although it keeps no row versions.
   * @param catalogXmin the slot's catalog_xmin, the transaction ID whose age is {@code
   *     catalogXminAge}; null if the slot has none
   * @param failoverXminAge the greatest age of a catalog_xmin among all failover slots of the
   *     server, including the slots that the monitor does not watch; null if there is none
   * @param failoverReplayed for a physical slot, whether its standby has replayed the WAL up to the
   *     oldest restart_lsn of the server's failover slots; null if unknown
   */
  public record Holds(
      @Nullable Lsn restart,
      @Nullable Lsn confirmed,
      @Nullable Long xminAge,
      @Nullable Long catalogXminAge,
      @Nullable Long catalogXmin,
      @Nullable Long failoverXminAge,
      @Nullable Boolean failoverReplayed) {}

  /**
   * Whether a slot's WAL is at risk of removal.
   *
   * @param status the slot's {@code wal_status}; null if the slot never reserved WAL
   * @param safeBytes how much more WAL can be written before the slot is lost; negative once the
   *     next checkpoint can remove WAL that the slot needs; null if {@code max_slot_wal_keep_size}
   *     is not set or the slot is lost. The server reports a number even for a slot that never
   *     reserved WAL, but that number means nothing.
   * @param invalidationReason why the slot was invalidated; null if the slot is valid, and before
   *     PostgreSQL 17
   * @param conflicting whether a recovery conflict on a standby invalidated it; null for a physical
   *     slot, and before PostgreSQL 17
   */
  public record Wal(
      @Nullable WalStatus status,
      @Nullable Long safeBytes,
      @Nullable String invalidationReason,
      @Nullable Boolean conflicting) {}

  /**
   * The optional features of a slot. A component is null if the server's version lacks the feature.
   *
   * @param twoPhase whether it decodes prepared transactions
   * @param failover whether it is copied to standbys
   * @param synced whether it is a standby's copy of a slot on the primary
   */
  public record Flags(
      @Nullable Boolean twoPhase, @Nullable Boolean failover, @Nullable Boolean synced) {}

  /** The slot's name, which is unique on the server. */
  public String name() {
    return identity.name();
  }

  /** Whether the slot is permanently unusable. */
  public boolean isLost() {
    return wal.status() == WalStatus.LOST || wal.invalidationReason() != null;
  }

  /**
   * Returns the oldest LSN that the server retains for this slot; null if the slot retains no WAL.
   * The restart_lsn alone would be misleading, because a slot that was invalidated for idleness
   * still shows a restart_lsn but retains no WAL.
   */
  public @Nullable Lsn keptFrom() {
    return isLost() ? null : holds.restart();
  }

  /**
   * Whether this slot is a standby's copy of a slot on the primary. Nobody reads from such a copy.
   */
  public boolean isSyncedCopy() {
    return Boolean.TRUE.equals(flags.synced());
  }
}
