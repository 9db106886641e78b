/** Code that the stores share, however they manage the ownership of buckets. */
@NullMarked
package org.outboxconnect.relay.internal.store;

import org.jspecify.annotations.NullMarked;
