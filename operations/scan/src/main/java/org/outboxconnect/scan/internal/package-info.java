/**
 * Static analysis that finds dual writes. The source code of every supported language is reduced to
 * {@code Routine}s (methods and functions) and their calls, so one {@code Analysis} serves all
 * languages.
 */
@NullMarked
package org.outboxconnect.scan.internal;

import org.jspecify.annotations.NullMarked;
