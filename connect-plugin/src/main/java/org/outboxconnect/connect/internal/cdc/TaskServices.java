package org.outboxconnect.connect.internal.cdc;

import java.util.concurrent.ExecutorService;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.hold.Parking;
import org.outboxconnect.connect.internal.cdc.store.ReaderLock;
import org.outboxconnect.connect.internal.delivery.gate.SendGate;
import org.outboxconnect.relay.internal.engine.Ticker;

/**
 * The dependencies of a {@link Relay}. In production, {@link CdcTask} supplies implementations that
 * use PostgreSQL, the Connect worker and the system clock. The tests supply simulated
 * implementations.
 *
 * @param storedOffset returns the offset that Connect has stored, or {@link Position#NONE} if no
 *     offset is stored
 * @param threads creates an executor with one thread, which has the given name
 * @param hasTransactionalProducer whether the producer's settings show that it uses transactions
 * @param parking the rules and counters that the task uses when it parks an event; null unless the
 *     connector is configured with {@code on.violation=park}
 */
record TaskServices(
    CdcConfig config,
    Supplier<Position> storedOffset,
    Function<String, ExecutorService> threads,
    Ticker ticker,
    SendGate gate,
    Progress progress,
    ReaderLock lock,
    boolean hasTransactionalProducer,
    @Nullable Parking parking) {

  /** Whether the worker sends in transactions, whatever the connector's settings ask for. */
  boolean usesTransactions() {
    return hasTransactionalProducer || config.requiresExactlyOnce() || gate.isTransactional();
  }

  ExecutorService thread(String job) {
    return threads.apply("outbox-%s-%s".formatted(job, config.slot()));
  }
}
