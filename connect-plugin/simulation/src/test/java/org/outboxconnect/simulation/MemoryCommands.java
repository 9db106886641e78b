package org.outboxconnect.simulation;

import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.hold.Culprit;
import org.outboxconnect.connect.internal.cdc.store.HeldState;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;
import org.outboxconnect.simulation.Tables.HeldRow;
import org.outboxconnect.simulation.Tables.Refusal;

/** What {@code outboxctl parked} does to a held row of a {@link MemoryServer}. */
record MemoryCommands(MemoryServer server) {
  void retry(RowKey key) {
    server.update(tables -> {
      HeldRow row = tables.held.get(key);
      boolean isRefused =
          row.refusal() != Refusal.NONE || Culprit.DROPPED.reason().equals(row.reason().rule());
      tables.operatorChanges++;
      tables.held.put(
          key,
          new HeldRow(
              row.aggregate(),
              row.topic(),
              new HeldStore.HoldReason(HeldState.QUEUED, null),
              0,
              isRefused ? Refusal.OF_EVENT : Refusal.NONE));
    });
  }

  void correctAndRetry(RowKey key) {
    server.update(tables ->
        tables.pending.computeIfPresent(
            key,
            (same, row) ->
                new Tables.OutboxRow(
                    row.event(), Event.Payload.VALID, row.firstPosition(), row.commitLsn())));
    retry(key);
  }

  void discard(RowKey key) {
    server.update(tables -> {
      tables.operatorChanges++;
      server.settleListed(key, tables);
    });
  }
}
