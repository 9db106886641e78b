/**
 * The two connectors. {@code OutboxCdcSource} has its internals in {@code internal.cdc}.
 *
 * <p>The other classes are the polling relay: a source connector that reads the outbox table by
 * queries, for databases without logical replication.
 *
 * <p>The data's way: {@code PollingOutboxTask} asks its {@code Relay}, which reads rows through
 * {@code OutboxSession}, turns them into records with {@code EventRecords}, and marks those that
 * the broker has acknowledged.
 */
@NullMarked
package org.outboxconnect.connect;

import org.jspecify.annotations.NullMarked;
