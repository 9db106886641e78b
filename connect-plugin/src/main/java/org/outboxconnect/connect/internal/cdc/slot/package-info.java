/**
 * Decides where the relay resumes in the slot after it connects, and when it writes a heartbeat.
 */
@NullMarked
package org.outboxconnect.connect.internal.cdc.slot;

import org.jspecify.annotations.NullMarked;
