/**
 * Implements the setting {@code on.violation=park}. For each event from the package {@code
 * pending}, it decides whether the event is sent or listed in {@code outbox_held}. It also sends
 * the listed events once they no longer have to wait.
 */
@NullMarked
package org.outboxconnect.connect.internal.cdc.hold;

import org.jspecify.annotations.NullMarked;
