package org.outboxconnect.simulation;

import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.Flag;
import org.outboxconnect.connect.internal.cdc.change.OutboxName;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.store.FallbackStore;
import org.outboxconnect.connect.internal.cdc.store.Moment;
import org.outboxconnect.connect.internal.delivery.policy.Observation;

/** The fallback rows of a {@link MemoryServer}. */
final class MemoryFallbackStore implements FallbackStore {

  private final MemoryStore store;
  private final ChangeEvents events;
  private final ChangeEvents.Table outbox;

  MemoryFallbackStore(MemoryStore store) {
    this.store = store;
    this.events = new ChangeEvents(store.config);
    this.outbox = Wire.outbox(events);
  }

  @Override
  public Observation observe() throws SQLException {
    MemoryServer server = store.connected();
    if (server.slotReader() == null) {
      throw new InactiveSlotException("outbox");
    }
    return new Observation(
        new Moment(server.endOfWal(), store.schedule.micros(), server.tables().publicationVersion),
        !server.tables().flags().isEmpty());
  }

  @Override
  public Flags flags(int inFlight) throws SQLException {
    int limit = store.pageRows + inFlight;
    List<Flag> flags = store.connected().tables().flags().stream().limit(limit).toList();
    return new Flags(flags, flags.size() == limit ? flags.get(limit - 1).lsn() : Long.MAX_VALUE);
  }

  @Override
  public Map<Flag, SourceRecord> read(OutboxName table, List<Flag> flags, Position offset)
      throws SQLException {
    Map<Flag, SourceRecord> records = new HashMap<>();
    for (Flag flag : flags) {
      Tables.OutboxRow row = store.connected().tables().outbox.get(flag.id());
      if (row != null && flag.equals(row.flag())) {
        records.put(flag, events.fallbackRow(outbox, Wire.columnsOf(row.event()), offset));
      }
    }
    return records;
  }

  @Override
  public void delete(List<Flag> flags) throws SQLException {
    if (!flags.isEmpty()) {
      store.connected().update(tables -> flags.forEach(flag -> delete(flag, tables)));
    }
  }

  static void delete(Flag flag, Tables tables) {
    Tables.OutboxRow row = tables.outbox.get(flag.id());
    if (row == null || !flag.equals(row.flag())) {
      return;
    } else if (row.event().mode() == Event.Mode.RETAINED && tables.isHeld(flag.id())) {
      tables.outbox.put(flag.id(), new Tables.OutboxRow(row.event(), null, row.commitLsn()));
    } else {
      tables.outbox.remove(flag.id());
    }
  }
}
