/**
 * Events that arrive as logical decoding messages.
 *
 * <p>Any role can emit a message, so malformed content is reported as an invalid event and never
 * causes an exception. Content that PostgreSQL's type jsonb cannot hold counts as invalid too. So
 * does a non-transactional message, because it is sent even if its transaction rolls back. Messages
 * arrive in the database's encoding, which must be UTF8.
 */
@NullMarked
package org.outboxconnect.smt.internal.wal;

import org.jspecify.annotations.NullMarked;
