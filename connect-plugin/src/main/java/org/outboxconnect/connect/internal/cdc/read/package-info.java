/**
 * The first stage of the CDC relay: it merges spilled changes, the slot's changes and fallback rows
 * into one ordered sequence of records.
 *
 * <p>Keeping fallback rows in order costs one query per batch while the relay is caught up, and
 * none per batch during a backlog.
 */
@NullMarked
package org.outboxconnect.connect.internal.cdc.read;

import org.jspecify.annotations.NullMarked;
