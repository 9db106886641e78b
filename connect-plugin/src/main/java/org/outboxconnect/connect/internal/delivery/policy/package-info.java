/**
 * Decides what follows a failure. {@link org.outboxconnect.connect.internal.delivery.policy.Policy}
 * takes what a task has observed and what earlier tasks have found, and decides whether to retry,
 * hold a topic, park an event or restart. Everything here is immutable, does no I/O and reads no
 * clock.
 */
@NullMarked
package org.outboxconnect.connect.internal.delivery.policy;

import org.jspecify.annotations.NullMarked;
