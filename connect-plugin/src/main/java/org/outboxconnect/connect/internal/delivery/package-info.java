/**
 * What both relays do between reading an event and Kafka's acknowledgement. Not public API.
 *
 * <ul>
 *   <li>{@code Delivery} gets Connect's calls, and connects the parts. {@code WorkerSetup} gives it
 *       a real worker's surroundings.
 *   <li>The gate, {@code SendGate}, limits what is in flight.
 *   <li>{@code ConnectWorker}, {@code StallMeter} and {@code TaskEnd} observe the worker, and
 *       {@code TopicWatch} observes Kafka.
 *   <li>The package {@code policy} decides what follows a failure. {@code Supervisor} keeps the history of earlier failures, and requests the restarts.
 *   <li>In the connector, {@code StandingRestart} repeats a restart until the tasks have answered.
 * </ul>
 */
@NullMarked
package org.outboxconnect.connect.internal.delivery;

import org.jspecify.annotations.NullMarked;
