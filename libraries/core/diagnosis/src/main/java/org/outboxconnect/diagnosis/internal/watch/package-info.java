/** The servers, slots and outboxes that the monitor is configured to watch. */
@NullMarked
package org.outboxconnect.diagnosis.internal.watch;

import org.jspecify.annotations.NullMarked;
