/**
 * The metrics of the SMT {@code OutboxGuard}, and the quarantine records of invalid events.
 *
 * <p>A quarantine record must stay within the size limit, even if the event was quarantined for
 * exceeding it. The record's longest values are therefore replaced by their length and SHA-256
 * until it fits. These are enough to recognize a copy of the value that is found elsewhere.
 */
@NullMarked
package org.outboxconnect.smt.internal.guard;

import org.jspecify.annotations.NullMarked;
