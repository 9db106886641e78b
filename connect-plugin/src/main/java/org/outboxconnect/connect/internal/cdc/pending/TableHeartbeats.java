package org.outboxconnect.connect.internal.cdc.pending;

import java.sql.SQLException;
import java.util.Optional;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.SlotStore;
import org.outboxconnect.relay.internal.engine.Ticker;

/**
 * Creates the heartbeat records while the tables supply all events. One follows the end of a pass,
 * once per interval. It shows that the session has caught up, and its acknowledgment shows that
 * Kafka works. Its time is the server's at the start of that pass, and its offset covers no change.
 */
final class TableHeartbeats {

  private final SlotStore slot;
  private final ChangeEvents events;
  private final CdcConfig config;
  private final Ticker ticker;
  private long nextNanos;

  /** The server's time at the start of the current pass, or 0 if no heartbeat will follow it. */
  private long passStartMicros;

  TableHeartbeats(SlotStore slot, CdcConfig config, Ticker ticker) {
    this.slot = slot;
    this.events = new ChangeEvents(config);
    this.config = config;
    this.ticker = ticker;
    this.nextNanos = ticker.nanos();
  }

  void beforePass(boolean isWanted) throws SQLException {
    passStartMicros = isWanted && ticker.nanos() - nextNanos >= 0 ? slot.currentMicros() : 0;
  }

  Optional<SourceRecord> afterPass() throws SQLException {
    if (passStartMicros == 0) {
      return Optional.empty();
    }
    long passed = passStartMicros;
    passStartMicros = 0;
    nextNanos = ticker.nanos() + config.heartbeatInterval().toNanos();
    return Optional.of(events.heartbeat(Position.at(slot.endOfWal(), passed, origin(config))));
  }

  /** The origin of an offset that is never confirmed to the slot. */
  static Position.Origin origin(CdcConfig config) {
    return new Position.Origin(Position.source(config), "", 0);
  }
}
