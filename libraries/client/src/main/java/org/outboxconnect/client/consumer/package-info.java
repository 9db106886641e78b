/**
 * Reads topics and applies each record once, with the effect in the consumer's database. Needs
 * kafka-clients, which the rest of this module doesn't.
 */
@NullMarked
package org.outboxconnect.client.consumer;

import org.jspecify.annotations.NullMarked;
