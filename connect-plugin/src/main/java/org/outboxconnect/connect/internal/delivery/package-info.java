/**
 * What both relays do between reading an event and Kafka's acknowledgement. Not public API.
 *
 * <p>{@code Delivery} receives Connect's calls to the task, and coordinates the other classes.
 * {@code WorkerSetup} connects it to a real worker. {@code StallMeter}, {@code TaskEnd} and {@code
 * TopicWatch} report what has gone wrong, and {@code Supervisor} keeps the history of earlier
 * failures and requests the restarts. They use five packages, none of which depends on this one:
 *
 * <ul>
 *   <li>{@code gate} limits which records are in flight, that is, sent but not yet acknowledged.
 *   <li>{@code worker} observes the Connect worker and its producer.
 *   <li>{@code trial} runs an event through a copy of the SMTs and converters, to learn why it
 *       fails.
 *   <li>{@code policy} decides what follows a failure.
 *   <li>{@code restart} carries a restart request from a task to its connector and its successor.
 * </ul>
 *
 * <p>To <i>park</i> an event is to set it aside until it is retried or discarded. A topic is
 * <i>held</i> while all its events have to wait.
 */
@NullMarked
package org.outboxconnect.connect.internal.delivery;

import org.jspecify.annotations.NullMarked;
