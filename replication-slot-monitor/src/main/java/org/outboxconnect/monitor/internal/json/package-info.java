/** Writes the monitor's status as JSON. */
@NullMarked
package org.outboxconnect.monitor.internal.json;

import org.jspecify.annotations.NullMarked;
