/**
 * Implements the policy {@code park}. For each event from the package {@code read}, it decides whether the event is sent or stored in {@code outbox_held}. It also releases the stored events that can leave.
 */
@NullMarked
package org.outboxconnect.connect.internal.cdc.hold;

import org.jspecify.annotations.NullMarked;
