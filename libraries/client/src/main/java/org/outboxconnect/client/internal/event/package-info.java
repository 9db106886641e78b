/** The parts of an event: its ID, topic, headers and payload, and what can be wrong with them. */
@NullMarked
package org.outboxconnect.client.internal.event;

import org.jspecify.annotations.NullMarked;
