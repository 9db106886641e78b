/** An outbox row, as the CDC relay or the polling relay has read it. */
@NullMarked
package org.outboxconnect.records.internal.row;

import org.jspecify.annotations.NullMarked;
