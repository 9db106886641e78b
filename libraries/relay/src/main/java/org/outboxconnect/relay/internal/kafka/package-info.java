/** The embedded relay's use of Kafka, and the topic lookups that the connectors share with it. */
@NullMarked
package org.outboxconnect.relay.internal.kafka;

import org.jspecify.annotations.NullMarked;
