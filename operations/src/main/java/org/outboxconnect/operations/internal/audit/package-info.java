/**
 * The command {@code outboxctl audit}, which compares the rows that an outbox has retained with the
 * records in the Kafka topics.
 */
@NullMarked
package org.outboxconnect.operations.internal.audit;

import org.jspecify.annotations.NullMarked;
