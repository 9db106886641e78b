/**
 * Parses the messages of a replication slot, and checks what the standbys have received before the
 * slot advances. Not public API.
 */
@NullMarked
package org.outboxconnect.postgresql.internal.replication;

import org.jspecify.annotations.NullMarked;
