/**
 * The code that the SMTs share with the relays and with {@code outboxctl}, so that all of them
 * derive the same record from a row. Not public API.
 */
@NullMarked
package org.outboxconnect.relay.internal;

import org.jspecify.annotations.NullMarked;
