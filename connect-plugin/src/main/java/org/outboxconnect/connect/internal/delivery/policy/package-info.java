/**
 * Decides what follows a failure. {@link org.outboxconnect.connect.internal.delivery.policy.Policy}
 * turns an observation and the history into a verdict. Everything here is immutable, does no I/O
 * and reads no clock.
 */
@NullMarked
package org.outboxconnect.connect.internal.delivery.policy;

import org.jspecify.annotations.NullMarked;
