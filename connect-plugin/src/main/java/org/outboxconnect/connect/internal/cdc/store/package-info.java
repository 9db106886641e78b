/**
 * The interfaces through which the stages reach the database. {@code postgres} implements them, and
 * so does the simulation; one contract tests both.
 */
@NullMarked
package org.outboxconnect.connect.internal.cdc.store;

import org.jspecify.annotations.NullMarked;
