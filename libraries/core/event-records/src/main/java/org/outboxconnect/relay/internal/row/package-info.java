/** An outbox row, from either relay. */
@NullMarked
package org.outboxconnect.relay.internal.row;

import org.jspecify.annotations.NullMarked;
