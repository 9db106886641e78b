/**
 * The PostgreSQL store of the polling engine, and what both relays share to reach the server. Not
 * public API.
 */
@NullMarked
package org.outboxconnect.postgresql.internal;

import org.jspecify.annotations.NullMarked;
