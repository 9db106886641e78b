/**
 * What the relays, the consumer and outboxctl share when they create a topic. Only this package
 * needs kafka-clients. Not public API.
 */
@NullMarked
package org.outboxconnect.contract.internal.kafka;

import org.jspecify.annotations.NullMarked;
