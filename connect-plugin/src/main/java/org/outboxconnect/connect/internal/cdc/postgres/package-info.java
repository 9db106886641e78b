/**
 * Implements the interfaces of the package {@code store} with SQL. It makes no decision about the
 * order of events.
 */
@NullMarked
package org.outboxconnect.connect.internal.cdc.postgres;

import org.jspecify.annotations.NullMarked;
