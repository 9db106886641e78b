/**
 * Implements the setting {@code on.violation=park}. For each event from the package {@code read},
 * it decides whether the event is sent or stored in {@code outbox_held}. It also sends the stored
 * events once they no longer have to wait.
 */
@NullMarked
package org.outboxconnect.connect.internal.cdc.hold;

import org.jspecify.annotations.NullMarked;
