/** Where a session resumes in the slot, and when it writes a heartbeat. */
@NullMarked
package org.outboxconnect.connect.internal.cdc.slot;

import org.jspecify.annotations.NullMarked;
