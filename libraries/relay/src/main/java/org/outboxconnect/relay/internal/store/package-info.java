/** What the stores share, whatever owns their buckets. */
@NullMarked
package org.outboxconnect.relay.internal.store;

import org.jspecify.annotations.NullMarked;
