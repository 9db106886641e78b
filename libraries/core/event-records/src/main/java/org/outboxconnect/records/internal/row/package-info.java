/** An outbox row, from either relay. */
@NullMarked
package org.outboxconnect.records.internal.row;

import org.jspecify.annotations.NullMarked;
