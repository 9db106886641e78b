/** Other outbox libraries, each relaying events to Kafka. */
@NullMarked
package org.outboxconnect.rivals;

import org.jspecify.annotations.NullMarked;
