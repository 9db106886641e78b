/**
 * The interfaces through which the CDC relay reaches the database. The package {@code postgres}
 * implements them, and so does the simulation in the tests. The same contract tests run against
 * both implementations.
 */
@NullMarked
package org.outboxconnect.connect.internal.cdc.store;

import org.jspecify.annotations.NullMarked;
