package org.outboxconnect.connect.internal.delivery;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.outboxconnect.connect.internal.delivery.trial.ChainProbe;
import org.outboxconnect.connect.internal.delivery.worker.ConnectWorker;
import org.outboxconnect.relay.internal.engine.Ticker;

/**
 * The dependencies through which a {@link Delivery} reaches the Connect worker, Kafka, the database
 * and the clock. {@link WorkerSetup} supplies the real implementations, and the simulation in the
 * tests supplies substitutes.
 *
 * @param describer asks Kafka about the state of topics; its result is empty if the task's producer
 *     is not configured with {@code OutboxInterceptor}
 * @param probeKafka sends a test request to Kafka; the future completes normally once the brokers
 *     have answered
 * @param chain runs a record through the connector's SMTs and converters to see whether they fail,
 *     without sending the record
 */
record Surroundings(
    ConnectWorker worker,
    TopicWatch.Describer describer,
    Supplier<CompletableFuture<?>> probeKafka,
    ChainProbe chain,
    Feedback feedback,
    Ticker ticker,
    Timers timers) {

  /** Runs work in the background. */
  interface Timers {
    /** Runs work at this interval until the timers are closed. */
    void repeat(long seconds, Runnable work);

    /** Runs work once after a delay, even if the timers have been closed by then. */
    void once(long afterSeconds, Runnable work);

    void close();
  }
}
