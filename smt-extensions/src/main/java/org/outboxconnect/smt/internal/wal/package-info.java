/**
 * Events that arrive as logical decoding messages.
 *
 * <p>Any role can emit a message, so malformed content is reported as an invalid event and never
 * throws. This includes what jsonb cannot hold, and non-transactional messages, which survive a
 * rollback. Messages arrive in the database's encoding, which must be UTF8.
 */
@NullMarked
package org.outboxconnect.smt.internal.wal;

import org.jspecify.annotations.NullMarked;
