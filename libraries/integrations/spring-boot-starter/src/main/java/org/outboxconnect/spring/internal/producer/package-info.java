/** Sends the listed topics of the application's Kafka templates through the outbox. */
@NullMarked
package org.outboxconnect.spring.internal.producer;

import org.jspecify.annotations.NullMarked;
