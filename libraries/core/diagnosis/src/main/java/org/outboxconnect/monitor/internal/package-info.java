/** Turns samples into findings, for the monitor and for {@code outboxctl}. */
@NullMarked
package org.outboxconnect.monitor.internal;

import org.jspecify.annotations.NullMarked;
