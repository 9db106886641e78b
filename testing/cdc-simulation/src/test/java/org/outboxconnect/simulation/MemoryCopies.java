package org.outboxconnect.simulation;

import java.util.List;
import java.util.Map;
import org.outboxconnect.connect.internal.cdc.store.CdcStore.CopiesLeft;

/** What the SQL functions do with the safety copies of a {@link MemoryServer}. */
record MemoryCopies(MemoryServer server, Defect defect) {

  static final long NEVER = Long.MAX_VALUE / 2;

  /** Whether a writer stores a copy now. */
  boolean areNeeded(long nowMicros, long copyAfterMicros) {
    Tables tables = server.tables();
    return tables.acknowledgedMicros != 0
        && nowMicros >= tables.acknowledgedMicros + copyAfterMicros;
  }

  /** As {@code outbox_cdc_settle_copies}. */
  CopiesLeft settle(int maxRows) {
    if (restore(maxRows) > 0) {
      return CopiesLeft.TO_RESTORE;
    } else if (server.slot() == null || server.tables().readFromLsn == Tables.UNKNOWN) {
      return CopiesLeft.NONE;
    }
    long passed =
        defect == Defect.DELETES_A_COPY_WHOSE_OWN_LSN_IS_CONFIRMED
            ? server.slot().confirmedLsn()
            : server.restartLsn();
    List<Long> deleted =
        server.tables().copies.headMap(passed).keySet().stream().limit(maxRows).toList();
    if (!deleted.isEmpty()) {
      server.update(tables -> deleted.forEach(tables.copies::remove));
    }
    return deleted.size() == maxRows ? CopiesLeft.TO_DELETE : CopiesLeft.NONE;
  }

  /** As {@code outbox_restore_copies}. */
  int restore(int maxRows) {
    if (server.slot() != null && server.hasSlotSkipped()) {
      server.update(tables -> server.announce(tables, 0));
    }
    if (server.slot() != null && server.tables().readFromLsn == Tables.UNKNOWN) {
      long from =
          defect == Defect.TRUSTS_A_RECREATED_SLOT_WITH_THE_COPIES
              ? 0
              : server.slot().confirmedLsn();
      server.update(tables -> tables.readFromLsn = from);
    }
    Tables before = server.tables();
    List<Map.Entry<Long, Event>> due =
        before
            .copies
            .headMap(server.slot() == null ? Long.MAX_VALUE : before.readFromLsn)
            .entrySet()
            .stream()
            .limit(maxRows)
            .toList();
    if (due.isEmpty()) {
      return 0;
    }
    MemoryServer.Transaction transaction = server.begin();
    for (Map.Entry<Long, Event> copy : due) {
      Event event = copy.getValue();
      if (!before.outbox.containsKey(event.id()) && !before.isHeldOrSpilled(event)) {
        transaction.restore(event, copy.getKey(), copy.getKey() - NEVER);
      }
    }
    transaction.commit(tables -> due.forEach(copy -> tables.copies.remove(copy.getKey())));
    return due.size();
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
