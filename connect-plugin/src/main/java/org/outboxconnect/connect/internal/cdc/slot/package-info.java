/** Decides when the slot is streamed and advanced, and when the relay writes a heartbeat. */
@NullMarked
package org.outboxconnect.connect.internal.cdc.slot;

import org.jspecify.annotations.NullMarked;
