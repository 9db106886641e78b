package org.outboxconnect.operations.internal.server;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.Lsn;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.sample.Settings;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;
import org.outboxconnect.internal.standby.StandbyCopy;
import org.outboxconnect.storeadmin.Finding;

/**
 * Watches the standbys that an outbox's slots wait for. One poll cannot tell a standby that is
 * stuck from one that is briefly behind, so this class repeats the poll while it is in doubt.
 *
 * <p>It also watches the standbys' copies of a <i>failover slot</i>, which is a logical slot that
 * standbys copy so that it survives a failover. A standby may lack the copy, or may have a
 * <i>stale</i> slot that does not advance, such as the one that a former primary has kept.
 *
 * @param snapshot the poll from which the watch starts
 */
public record StandbySlots(Snapshot snapshot, List<String> slots) {

  private static final String LIST = "synchronized_standby_slots";
  private static final String LIST_OF_EXTENSION = "pg_failover_slots.standby_slot_names";

  /**
   * How long to wait for a standby to confirm WAL. A short wait is enough, because a standby
   * confirms WAL as soon as it has flushed that WAL to disk.
   */
  private static final Duration CONFIRMATION = Duration.ofSeconds(5);

  private static final Duration POLL = Duration.ofMillis(500);

  /**
   * The state of one physical slot that is listed in a setting such as {@code
   * synchronized_standby_slots}. The component {@code fault} says why no standby streams through
   * that slot, and is null if a standby does.
   */
  public record Entry(
      String setting,
      String name,
      long received,
      long written,
      @Nullable String fault,
      @Nullable Long catalogXmin,
      StandbyCopy copy) {}

  private record Watched(Entry first, Entry last) {}

  /**
   * Returns a finding for each standby that holds back the outbox's slot. One that only receives
   * slowly counts if the outbox's events are late.
   */
  public List<Finding> holding(String table, boolean isDelayed) {
    List<Finding> findings = new ArrayList<>();
    for (Watched each : watch(CONFIRMATION, StandbySlots::isBehind)) {
      if (each.last.fault != null) {
        findings.add(holding(table, each.last, each.last.fault));
      } else if (isBehind(each) && each.last.received == each.first.received) {
        findings.add(
            holding(table, each.last, "has a standby that is connected but confirms no WAL"));
      } else if (isBehind(each) && isDelayed) {
        findings.add(holding(table, each.last, "has a standby that receives WAL too slowly"));
      }
    }
    return findings;
  }

  private static boolean isBehind(Watched entry) {
    return entry.last.fault == null && entry.last.received < entry.first.written;
  }

  private static Finding holding(String table, Entry entry, String fault) {
    return new Finding(
        true,
        "standby-blocks-slot",
        table,
        "Its slot waits for [%s] in %s, which %s".formatted(entry.name, entry.setting, fault),
        "Events are not delivered, and WAL accumulates",
        "let the standby stream through a valid physical slot of that name. If it is gone, remove %s from %s and run `SELECT pg_reload_conf()` (docs/operations/failover.md#when-a-standby-holds-the-slot-back)"
            .formatted(entry.name, entry.setting));
  }

  /**
   * Returns the connected standbys whose copy of the outbox's failover slot is not proven to keep
   * up with the slot on the primary. If a copy seems to be missing or has stopped advancing, this
   * method watches the copy for up to 90 seconds.
   */
  public List<Entry> doubtfulCopies() {
    return watch(StandbyCopy.PATIENCE, each -> each.last.copy.isSuspect() && !hasFollowed(each))
        .stream()
        .filter(each -> each.last.copy != StandbyCopy.FOLLOWS && !hasFollowed(each))
        .map(Watched::last)
        .filter(entry -> entry.fault == null)
        .toList();
  }

  /**
   * Whether a standby's copy is healthy, although the last reading of {@link #watch} has classified
   * it as stale.
   *
   * <p>A reading classifies a copy as stale when the copy is behind the primary's slot. Under load,
   * however, a healthy copy may be behind at every reading, so this method does not require the
   * copy to catch up. Either of two signs is enough: the copy was level with the primary's slot at
   * the first reading, or the copy has advanced since the first reading. A slot that is really
   * stale never advances.
   */
  private static boolean hasFollowed(Watched entry) {
    return entry.last.copy == StandbyCopy.STALE
        && (entry.first.copy == StandbyCopy.FOLLOWS
            || !Objects.equals(entry.first.catalogXmin, entry.last.catalogXmin));
  }

  /**
   * Reads the standby slots repeatedly, until {@code isUndecided} holds for none of them or the
   * time is up. Returns the first and the last reading of each slot.
   */
  private List<Watched> watch(Duration patience, Predicate<Watched> isUndecided) {
    long deadline = System.nanoTime() + patience.toNanos();
    List<Entry> first = entries(snapshot.sample());
    List<Watched> watched = first.stream().map(entry -> new Watched(entry, entry)).toList();
    while (watched.stream().anyMatch(isUndecided) && System.nanoTime() - deadline < 0) {
      LockSupport.parkNanos(POLL.toNanos());
      watched = new ArrayList<>();
      for (Entry now : entries(snapshot.pollAgain())) {
        for (Entry then : first) {
          if (then.name.equals(now.name) && then.setting.equals(now.setting)) {
            watched.add(new Watched(then, now));
          }
        }
      }
    }
    return watched;
  }

  /** The list of the extension pg_failover_slots counts only if that waits for all its entries. */
  private List<Entry> entries(ServerSample sample) {
    Settings settings = sample.around().knownSettings();
    List<SlotSample> own =
        slots.stream()
            .flatMap(name -> sample.slot(name).stream())
            .filter(slot -> !slot.isLost() && !slot.identity().inOtherDatabase())
            .toList();
    boolean isRead = own.stream().allMatch(slot -> slot.use().active());
    List<Entry> entries = new ArrayList<>();
    if (own.stream().anyMatch(slot -> Boolean.TRUE.equals(slot.flags().failover()))) {
      settings.slots(LIST).forEach(name -> entries.add(entry(sample, LIST, name, isRead)));
    }
    if (!own.isEmpty()
        && settings.text("pg_failover_slots.standby_slots_min_confirmed").orElse("").equals("-1")) {
      settings
          .slots(LIST_OF_EXTENSION)
          .forEach(name -> entries.add(entry(sample, LIST_OF_EXTENSION, name, isRead)));
    }
    return entries;
  }

  private static Entry entry(ServerSample sample, String setting, String name, boolean isRead) {
    long written = sample.position().head().bytes();
    SlotSample slot = sample.slot(name).orElse(null);
    if (slot == null) {
      return new Entry(setting, name, 0, written, "does not exist", null, StandbyCopy.UNKNOWN);
    }
    // While nothing reads the outbox's slot, even a stale slot on the standby stays level with it.
    StandbyCopy copy = sample.copyOn(slot);
    Lsn received = slot.holds().restart();
    return new Entry(
        setting,
        name,
        received == null ? 0 : received.bytes(),
        written,
        fault(slot),
        slot.holds().catalogXmin(),
        copy == StandbyCopy.FOLLOWS && !isRead ? StandbyCopy.UNKNOWN : copy);
  }

  private static @Nullable String fault(SlotSample slot) {
    if (slot.identity().logical()) {
      return "is not a physical slot";
    } else if (slot.isLost()) {
      return "is invalidated";
    }
    return slot.use().active() ? null : "has no standby connected";
  }
}
