package org.outboxconnect.simulation;

import java.util.ArrayList;
import java.util.List;

/** How the SQL functions notice and record the possible gaps of a {@link MemoryServer}. */
final class MemoryGaps {

  /** Of every gap that was ever recorded. */
  final List<String> reasons = new ArrayList<>();

  private final MemoryServer server;
  private final Defect defect;

  MemoryGaps(MemoryServer server, Defect defect) {
    this.server = server;
    this.defect = defect;
  }

  /** As {@code outbox_cdc_register}. */
  void register() {
    int registered = server.tables().registeredTimeline;
    if (registered != 0 && registered != server.timeline()) {
      note("the server was promoted");
    }
    noteSkip();
    if (registered != server.timeline() || server.tables().announcedLsn == 0) {
      server.update(
          tables -> {
            tables.isSlotKnown = true;
            tables.registeredTimeline = server.timeline();
            tables.announcedLsn = server.slot().confirmedLsn();
          });
    }
  }

  /** As {@code outbox_cdc_confirm}. */
  void announce(Tables tables, long lsn) {
    if (server.hasSlotSkipped()) {
      recordSkip(tables);
    }
    if (tables.isSlotKnown && tables.announcedLsn < lsn) {
      tables.announcedLsn = Math.max(lsn, server.slot().confirmedLsn());
    }
  }

  /** As {@code outbox_note_gap}. */
  void note(String reason) {
    server.update(tables -> record(tables, reason, Long.MAX_VALUE));
  }

  /** As {@code outbox_note_slot_skip}. */
  void noteSkip() {
    if (server.hasSlotSkipped()) {
      server.update(this::recordSkip);
    }
  }

  /**
   * Records the loss of a missing slot, and forgets the slot. While a connector is awaited, each
   * further call records the loss again, because a new slot may have come and gone unnoticed.
   */
  void noteMissingSlot() {
    if (server.slot() == null && (server.tables().isSlotKnown || awaitsConnector())) {
      server.update(
          tables -> {
            recordLoss(tables, "the slot does not exist");
            tables.isSlotKnown = false;
            tables.registeredTimeline = 0;
          });
    }
  }

  /** As {@code outbox_awaits_connector}. */
  private boolean awaitsConnector() {
    return server.tables().heartbeatTimeline != 0;
  }

  /** Remembers where a new slot begins, so that its connector notices a replacement. */
  void noteNewSlot() {
    server.update(
        tables -> {
          tables.isSlotKnown = true;
          if (tables.announcedLsn == 0 && awaitsConnector()) {
            tables.announcedLsn = server.slot().confirmedLsn();
          }
        });
  }

  /** As {@code outbox_clear_gap}. */
  void clear() {
    server.update(tables -> tables.gap = null);
  }

  private void recordSkip(Tables tables) {
    recordLoss(tables, "the slot was recreated or advanced");
  }

  private void recordLoss(Tables tables, String reason) {
    long copiedSince = copiedSince(tables);
    if (copiedSince > securedUntil(tables)) {
      record(tables, reason, copiedSince);
    }
    tables.readFromLsn = Tables.UNKNOWN;
    tables.announcedLsn = 0;
  }

  private long copiedSince(Tables tables) {
    if (tables.heartbeatTimeline != server.timeline()
        || tables.copyAfter == CopyAfter.NEVER
        || tables.haveTimesAfter(server.micros())) {
      return Long.MAX_VALUE;
    }
    return switch (defect) {
      case GAP_ASSUMES_THAT_THE_SETTING_NEVER_CHANGED -> tables.copyingStarts(tables.copyAfter);
      case GAP_ENDS_BEFORE_COPYING_STARTS ->
          Math.max(tables.copyingStarts(CopyAfter.THREE_SECONDS), tables.enabledMicros);
      default -> Math.max(tables.copyingStarts(tables.copyAfter), tables.enabledMicros);
    };
  }

  private void record(Tables tables, String reason, long copiedSince) {
    reasons.add(reason);
    long now = server.micros();
    Gap earlier = defect == Defect.GAP_REPLACES_AN_EARLIER_ONE ? null : tables.gap;
    long since = earlier == null ? securedUntil(tables) : earlier.sinceMicros();
    since = since > now ? 0 : since;
    long until = Math.max(Math.min(copiedSince, now), earlier == null ? 0 : earlier.untilMicros());
    tables.gap = new Gap(since, since == 0 ? now : until, now);
  }

  private long securedUntil(Tables tables) {
    long now = server.micros();
    return tables.heartbeats.stream()
        .filter(beat -> beat.micros() <= now)
        .mapToLong(
            defect == Defect.GAP_STARTS_AT_AN_UNACKNOWLEDGED_HEARTBEAT
                ? Tables.Heartbeat::micros
                : Tables.Heartbeat::acknowledgedMicros)
        .max()
        .orElse(0);
  }
}
