/**
 * Static analysis that finds dual writes. Every language is reduced to {@code Routine}s and their
 * calls, so one {@code Analysis} serves all of them.
 */
@NullMarked
package org.outboxconnect.scan.internal;

import org.jspecify.annotations.NullMarked;
