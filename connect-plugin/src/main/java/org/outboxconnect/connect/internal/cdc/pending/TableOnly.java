package org.outboxconnect.connect.internal.cdc.pending;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.read.Records;
import org.outboxconnect.connect.internal.cdc.store.Baseline;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.SlotStore;
import org.outboxconnect.relay.internal.engine.Ticker;

/**
 * Polls the outboxes while the slot cannot be streamed. Rows arrive in the order of their
 * positions, which is the order of their commits.
 *
 * <p>A heartbeat record follows the end of a pass, once per interval. It shows that the session has
 * caught up, and its acknowledgment shows that Kafka works. Its time is the server's time at the
 * start of that pass. The offsets cover no change of a slot.
 */
public final class TableOnly implements Records {

  private static final long IDLE_MILLIS = 50;

  private final List<Baseline> baselines;
  private final TablePass pass;
  private final SlotStore slot;
  private final ChangeEvents events;
  private final Position.Origin origin;
  private final Duration heartbeatInterval;
  private final Ticker ticker;
  private long nextHeartbeatNanos;
  private boolean hasFoundRows = true;
  private Position previous = Position.NONE;

  /** The server's time at the start of the current pass, or 0 if no heartbeat will follow it. */
  private long passStartMicros;

  public TableOnly(
      List<Baseline> baselines,
      CdcStore store,
      UnsettledRows unsettled,
      CdcConfig config,
      Ticker ticker)
      throws SQLException {
    this.baselines = baselines;
    this.pass = new TablePass(baselines, store, unsettled, ticker);
    this.slot = store.slot();
    this.events = new ChangeEvents(config);
    this.origin = new Position.Origin(Position.source(config), "", 0);
    this.heartbeatInterval = config.heartbeatInterval();
    this.ticker = ticker;
    this.passStartMicros = slot.currentMicros();
  }

  @Override
  public List<SourceRecord> next(Set<String> outboxes) throws SQLException, InterruptedException {
    if (!pass.isRunning()) {
      if (passStartMicros != 0) {
        return List.of(heartbeat());
      } else if (ticker.nanos() - nextHeartbeatNanos >= 0) {
        passStartMicros = slot.currentMicros();
      } else if (!hasFoundRows) {
        ticker.sleep(IDLE_MILLIS);
      }
      hasFoundRows = false;
      pass.begin();
    }
    List<SourceRecord> rows = pass.next(previous());
    hasFoundRows |= !rows.isEmpty();
    return rows;
  }

  private SourceRecord heartbeat() throws SQLException {
    previous =
        Position.NONE.next(
            new Position.Transaction(0, passStartMicros, 0), slot.endOfWal(), origin);
    passStartMicros = 0;
    nextHeartbeatNanos = ticker.nanos() + heartbeatInterval.toNanos();
    return events.heartbeat(previous());
  }

  @Override
  public Position previous() {
    return previous.from(origin);
  }

  @Override
  public List<Baseline> baselines() {
    return baselines;
  }
}
