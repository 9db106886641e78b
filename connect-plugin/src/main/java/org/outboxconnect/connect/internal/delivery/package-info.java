/**
 * What both relays do between reading an event and Kafka's acknowledgement. Not public API.
 *
 * <ul>
 *   <li>{@code Delivery} receives Connect's calls to the task, and coordinates the other classes.
 *       {@code WorkerSetup} connects it to a real worker.
 *   <li>The gate, {@code SendGate}, is the task's send queue. It limits which records are in
 *       flight, that is, sent but not yet acknowledged.
 *   <li>{@code ConnectWorker}, {@code StallMeter} and {@code TaskEnd} observe the worker, and
 *       {@code TopicWatch} observes Kafka.
 *   <li>The package {@code policy} decides what follows a failure. {@code Supervisor} keeps the
 *       history of earlier failures, and requests the restarts.
 *   <li>In the connector, {@code StandingRestart} repeats a restart until the tasks have reported
 *       that they have started.
 * </ul>
 */
@NullMarked
package org.outboxconnect.connect.internal.delivery;

import org.jspecify.annotations.NullMarked;
