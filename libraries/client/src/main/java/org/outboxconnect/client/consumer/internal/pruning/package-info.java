/** Decides whether Kafka could redeliver a message that is about to be pruned. */
@NullMarked
package org.outboxconnect.client.consumer.internal.pruning;

import org.jspecify.annotations.NullMarked;
