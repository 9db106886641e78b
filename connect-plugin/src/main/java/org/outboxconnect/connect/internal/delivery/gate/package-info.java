/**
 * The task's send queue. {@code SendGate} limits which records are <i>in flight</i>, that is, sent
 * but not yet acknowledged, so that no event overtakes one that Kafka refuses. Not public API.
 */
@NullMarked
package org.outboxconnect.connect.internal.delivery.gate;

import org.jspecify.annotations.NullMarked;
