/** Turns samples into findings, for the monitor and for {@code outboxctl}. */
@NullMarked
package org.outboxconnect.diagnosis.internal.checkup;

import org.jspecify.annotations.NullMarked;
