/**
 * The polling relay's access to an outbox in PostgreSQL, and the connection code that the CDC relay
 * and the polling relay share. Not public API.
 */
@NullMarked
package org.outboxconnect.postgresql.internal;

import org.jspecify.annotations.NullMarked;
