package org.outboxconnect.simulation;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.outboxconnect.connect.internal.cdc.store.CdcStore.CopiesLeft;

/** What the SQL functions do with the safety copies of a {@link MemoryServer}. */
record MemoryCopies(MemoryServer server, Defect defect) {

  /** A writer keeps its decision for this long, so it starts to copy that much earlier. */
  static final long CACHE_MICROS = 1_000_000;

  private static final long FIRST_RESTORED_POSITION = Long.MIN_VALUE / 2;

  /** As {@code outbox_set_copy_after}. */
  void setCopyAfter(CopyAfter setting) {
    if (setting != server.tables().copyAfter) {
      server.update(
          tables -> {
            tables.forgetTimesAfter(server.micros());
            tables.copyAfter = setting;
            noteNewRule(tables, server.micros());
          });
    }
  }

  /** As the write functions, if their check of the slot is up to date. */
  void write(MemoryServer.Transaction transaction, Event event) {
    boolean needsSlot = event.mode() != Event.Mode.RETAINED;
    transaction.write(event, needsSlot && server.slot() == null);
    if (needsSlot && server.slot() != null && areNeeded(server.micros())) {
      transaction.storeCopy(event);
    }
  }

  /** As {@code outbox_needs_copies}. */
  boolean areNeeded(long nowMicros) {
    Tables tables = server.tables();
    CopyAfter setting = defect.misread(tables.copyAfter);
    return tables.heartbeatTimeline != 0
        && setting != CopyAfter.NEVER
        && (tables.haveTimesAfter(nowMicros)
            || nowMicros + CACHE_MICROS >= tables.copyingStarts(setting));
  }

  /** As {@code outbox_beat}. */
  void beat(long acknowledgedMicros) {
    long now = server.micros();
    long lsn = server.endOfWal();
    MemoryServer.Transaction transaction = server.begin();
    transaction.writeHeartbeat();
    transaction.commit(tables -> record(tables, lsn, now, acknowledgedMicros));
  }

  private void record(Tables tables, long lsn, long now, long reportedMicros) {
    tables.forgetTimesAfter(now);
    long readUntil = readUntil(tables);
    boolean mayBeOfFormerClock =
        tables.acknowledgedMicros == Tables.LONG_AGO && readUntil < tables.enabledMicros;
    long acknowledged = (mayBeOfFormerClock || reportedMicros > now) ? 0 : reportedMicros;
    noteAcknowledged(tables, now, acknowledged);
    tables.heartbeats =
        Stream.concat(
                tables.heartbeats.stream().filter(beat -> beat.micros() >= readUntil),
                Stream.of(new Tables.Heartbeat(lsn, now, acknowledged)))
            .toList();
  }

  /** As {@code outbox_note_acknowledged}. */
  private void noteAcknowledged(Tables tables, long now, long acknowledged) {
    if (tables.acknowledgedMicros == 0
        && acknowledged != 0
        && acknowledged < tables.enabledMicros) {
      tables.enabledMicros = now;
    }
    tables.acknowledgedMicros = Math.max(tables.acknowledgedMicros, acknowledged);
    boolean isRuleAcknowledged =
        tables.heartbeatTimeline != 0 && tables.acknowledgedMicros >= tables.enabledMicros;
    if (!tables.openAtNewRule.isEmpty() && isRuleAcknowledged) {
      tables.enabledMicros = now;
      if (tables.openAtNewRule.stream().noneMatch(server.openTransactions()::contains)) {
        tables.openAtNewRule = List.of();
      }
    }
    if (tables.heartbeatTimeline == 0) {
      noteNewRule(tables, now);
    }
    tables.heartbeatTimeline = server.timeline();
  }

  /** As {@code outbox_note_new_rule}. */
  private void noteNewRule(Tables tables, long now) {
    tables.enabledMicros = now;
    if (!server.openTransactions().isEmpty()) {
      tables.openAtNewRule = server.openTransactions();
    }
  }

  private long readUntil(Tables tables) {
    return tables.heartbeats.stream()
        .filter(beat -> beat.lsn() < server.slot().confirmedLsn())
        .mapToLong(Tables.Heartbeat::micros)
        .max()
        .orElse(0);
  }

  /** As {@code outbox_cdc_settle_copies}. */
  CopiesLeft settle(int maxRows) {
    int restored = restore(maxRows);
    int deleted = deletePassed(maxRows, Long.MAX_VALUE);
    if (restored > 0) {
      return CopiesLeft.TO_RESTORE;
    }
    return deleted == maxRows ? CopiesLeft.TO_DELETE : CopiesLeft.NONE;
  }

  /** Deletes no copy from {@code limitLsn} on, as if {@code restart_lsn} lagged there. */
  int deletePassed(int maxRows, long limitLsn) {
    if (server.slot() == null
        || server.tables().announcedLsn == 0
        || server.tables().copies.headMap(server.slot().confirmedLsn()).isEmpty()) {
      return 0;
    }
    long passed =
        defect == Defect.DELETES_A_COPY_WHOSE_OWN_LSN_IS_CONFIRMED
            ? server.slot().confirmedLsn()
            : Math.min(server.restartLsn(), limitLsn);
    List<Long> deleted =
        server.tables().copies.headMap(passed).keySet().stream()
            .filter(lsn -> lsn >= server.tables().readFromLsn)
            .limit(maxRows)
            .toList();
    if (!deleted.isEmpty()) {
      server.update(tables -> deleted.forEach(tables.copies::remove));
    }
    return deleted.size();
  }

  /** As {@code outbox_slot_gone}. */
  void slotGone() {
    server.gaps.noteMissingSlot();
    restoreRemaining();
  }

  /** As {@code outbox_slot_made}. */
  void slotMade() {
    if (server.slot() != null) {
      restoreRemaining();
      server.gaps.noteNewSlot();
    }
  }

  private void restoreRemaining() {
    if (!server.tables().copies.isEmpty()) {
      restore(Integer.MAX_VALUE);
    }
  }

  /** As {@code outbox_restore_copies}. */
  int restore(int maxRows) {
    server.gaps.noteSkip();
    long dueBefore = dueBefore();
    Tables before = server.tables();
    List<Map.Entry<Long, Event>> due =
        before.copies.headMap(dueBefore).entrySet().stream().limit(maxRows).toList();
    if (due.isEmpty()) {
      return 0;
    }
    MemoryServer.Transaction transaction = server.begin();
    for (Map.Entry<Long, Event> copy : due) {
      Event event = copy.getValue();
      if (!before.outbox.containsKey(event.id()) && !before.isHeldOrSpilled(event)) {
        transaction.restore(event, copy.getKey(), FIRST_RESTORED_POSITION + copy.getKey());
      }
    }
    transaction.commit(tables -> due.forEach(copy -> tables.copies.remove(copy.getKey())));
    return due.size();
  }

  private long dueBefore() {
    if (server.slot() == null) {
      return Long.MAX_VALUE;
    }
    long confirmed =
        defect == Defect.TRUSTS_A_RECREATED_SLOT_WITH_THE_COPIES ? 0 : server.slot().confirmedLsn();
    if (server.tables().announcedLsn == 0) {
      return confirmed;
    } else if (server.tables().readFromLsn == Tables.UNKNOWN) {
      server.update(tables -> tables.readFromLsn = confirmed);
    }
    return server.tables().readFromLsn;
  }

  /** What {@code outboxctl spill} does while a standby is down. */
  void copyFromSlot() {
    server.update(
        tables -> {
          for (MemoryServer.Commit commit : server.commitsFrom(server.slot().confirmedLsn())) {
            for (MemoryServer.Change change : commit.changes()) {
              Event event = change.event();
              boolean isOnlyInSlot =
                  event != null
                      && !tables.outbox.containsKey(event.id())
                      && !tables.copies.subMap(change.lsn(), commit.endLsn()).containsValue(event);
              if (isOnlyInSlot) {
                tables.copies.put(change.lsn(), event);
              }
            }
          }
        });
  }
}
