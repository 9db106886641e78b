/** Finds and checks the trace context that is stored with an event. */
@NullMarked
package org.outboxconnect.client.internal.tracing;

import org.jspecify.annotations.NullMarked;
