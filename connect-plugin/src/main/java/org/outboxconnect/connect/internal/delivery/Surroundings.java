package org.outboxconnect.connect.internal.delivery;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.outboxconnect.relay.internal.engine.Ticker;

/**
 * The dependencies through which a {@link Delivery} reaches the Connect worker, Kafka, the database
 * and the clock. {@link WorkerSetup} supplies the real implementations, and the simulation in the
 * tests supplies substitutes.
 *
 * @param describer asks Kafka about the state of topics; it returns no answers if the producer has
 *     no {@code OutboxInterceptor}
 * @param probeKafka sends a test request to Kafka; the future completes normally once the brokers
 *     have answered
 * @param chain tries a record on the connector's SMTs and converters, without sending the record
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
