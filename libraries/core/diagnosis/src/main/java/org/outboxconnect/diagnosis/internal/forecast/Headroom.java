package org.outboxconnect.diagnosis.internal.forecast;

import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.Settings;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;
import org.outboxconnect.diagnosis.internal.sample.Surroundings;
import org.outboxconnect.diagnosis.internal.sample.WalDirectory;

/**
 * How far a slot is from the limits that would invalidate it, remove it or stop its server. Some
 * limits are measured in bytes of WAL, and others in the time for which the slot is inactive. This
 * record holds the nearest known limit of each kind.
 *
 * @param room the headroom in bytes of WAL; null if no limit in bytes is known, although one may
 *     exist
 * @param time the time until the slot is invalidated or removed for being inactive; null if there
 *     is no such limit
 */
public record Headroom(@Nullable Room room, @Nullable Time time) {

  /**
   * A limit in bytes.
   *
   * @param limit which limit it is
   * @param bytes how much WAL may be written until the limit is reached; never negative
   */
  public record Room(Limit limit, long bytes) {}

  /**
   * A limit in time.
   *
   * @param limit which limit it is
   * @param left how long the slot may stay without a consumer from now on; never negative
   * @param running whether {@code left} is counting down, which is the case while the slot is
   *     inactive
   */
  public record Time(Limit limit, Duration left, boolean running) {}

  private static final Headroom NONE = new Headroom(null, null);

  /**
   * If a slot's {@code safe_wal_size} is below this many WAL segments, its headroom counts as zero.
   * Such a small value is not reliable, because the server rounds it to whole segments.
   */
  private static final int ROUNDED_SEGMENTS = 2;

  /**
   * Measures a slot's headroom.
   *
   * @param inactive how long the slot has been inactive
   * @param pendingBytes the disk space of the outboxes' pending rows
   */
  public static Headroom of(
      SlotSample slot, Surroundings around, Duration inactive, Limits limits, long pendingBytes) {
    if (slot.keptFrom() == null) {
      return NONE; // headroom does not apply to a lost slot, or to one that retains no WAL
    }
    Optional<Room> room =
        Stream.of(slotKeep(slot, around), walVolume(around, limits, pendingBytes))
            .flatMap(Optional::stream)
            .min(Comparator.comparingLong(Room::bytes));
    Optional<Time> time =
        Stream.of(idleTimeout(slot, around, inactive), provider(slot, inactive, limits))
            .flatMap(Optional::stream)
            .min(Comparator.comparing(Time::left));
    return new Headroom(room.orElse(null), time.orElse(null));
  }

  private static Optional<Room> slotKeep(SlotSample slot, Surroundings around) {
    Long safe = slot.wal().safeBytes();
    if (safe == null) {
      return Optional.empty();
    }
    Settings settings = around.knownSettings();
    OptionalLong cap = settings.slotKeepBytes();
    if (around.settings().value().isPresent() && cap.isEmpty()) {
      return Optional.empty();
    }
    long rounded = safe < ROUNDED_SEGMENTS * settings.segmentBytes() ? 0 : safe;
    return Optional.of(new Room(Limit.SLOT_KEEP_SIZE, rounded));
  }

  private static Optional<Room> walVolume(Surroundings around, Limits limits, long pendingBytes) {
    Long volume = limits.walVolumeBytes();
    return volume == null
        ? Optional.empty()
        : around
            .walDirectory()
            .value()
            .map(WalDirectory::bytes)
            .map(wal -> new Room(Limit.WAL_VOLUME, walThatFits(volume, wal, pendingBytes)));
  }

  /**
   * Returns how much more WAL fits on a volume that also holds the pending rows. Those rows keep
   * growing in their present proportion to the WAL, but no faster than the WAL, which records them.
   */
  private static long walThatFits(long volume, long wal, long pending) {
    double rowsPerWalByte = Math.min(1, (double) pending / Math.max(1, wal));
    return Math.round(Math.max(0, volume - wal - pending) / (1 + rowsPerWalByte));
  }

  private static Optional<Time> idleTimeout(
      SlotSample slot, Surroundings around, Duration inactive) {
    return slot.isSyncedCopy()
        ? Optional.empty()
        : around
            .knownSettings()
            .duration("idle_replication_slot_timeout")
            .filter(timeout -> !timeout.isZero())
            .map(timeout -> left(Limit.IDLE_TIMEOUT, timeout, slot, inactive));
  }

  private static Optional<Time> provider(SlotSample slot, Duration inactive, Limits limits) {
    return Optional.ofNullable(limits.providerIdle())
        .map(rule -> left(Limit.PROVIDER_RULE, rule, slot, inactive));
  }

  private static Time left(Limit limit, Duration allowed, SlotSample slot, Duration inactive) {
    boolean running = !slot.use().active();
    Duration left = running ? allowed.minus(inactive) : allowed;
    return new Time(limit, left.isNegative() ? Duration.ZERO : left, running);
  }
}
