package org.outboxconnect.connect.internal.cdc;

import java.sql.SQLException;
import java.util.concurrent.ExecutorService;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.hold.Parking;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.delivery.SendGate;
import org.outboxconnect.relay.internal.engine.Ticker;

/**
 * All that a {@link Relay} needs from outside. {@link CdcTask} supplies PostgreSQL, the worker and
 * the system's time; the simulation in the tests supplies substitutes.
 *
 * @param storedOffset reads the offset that Connect has stored; {@link Position#NONE} if there is
 *     none
 * @param threads creates an executor with one thread, which has the given name
 * @param parking the state for parking events; null unless the connector is configured with {@code
 *     on.violation=park}
 */
record TaskServices(
    CdcConfig config,
    Database database,
    Supplier<Position> storedOffset,
    Function<String, ExecutorService> threads,
    Ticker ticker,
    SendGate gate,
    Progress progress,
    @Nullable Parking parking) {

  /**
   * Opens connections to the primary's address. Each connection may reach a different server, for
   * example after a failover.
   */
  interface Database {
    CdcStore connect() throws SQLException;
  }
}
