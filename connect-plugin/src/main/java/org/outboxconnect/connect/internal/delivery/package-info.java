/** What both relays do between reading an event and Kafka's acknowledgement. Not public API. */
@NullMarked
package org.outboxconnect.connect.internal.delivery;

import org.jspecify.annotations.NullMarked;
