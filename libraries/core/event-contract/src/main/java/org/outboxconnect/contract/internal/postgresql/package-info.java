/**
 * What the PostgreSQL connections of the relays, outboxctl and the monitor share. Not public API.
 */
@NullMarked
package org.outboxconnect.contract.internal.postgresql;

import org.jspecify.annotations.NullMarked;
