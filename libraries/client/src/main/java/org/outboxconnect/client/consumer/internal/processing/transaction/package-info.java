/** The database transactions in which both processors and the redrive call the handler. */
@NullMarked
package org.outboxconnect.client.consumer.internal.processing.transaction;

import org.jspecify.annotations.NullMarked;
