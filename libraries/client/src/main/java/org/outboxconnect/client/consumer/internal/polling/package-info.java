/** The thread that polls Kafka, follows rebalances and commits offsets. */
@NullMarked
package org.outboxconnect.client.consumer.internal.polling;

import org.jspecify.annotations.NullMarked;
