/** Decides whether and when a failed record gets another attempt, and limits the time of a call. */
@NullMarked
package org.outboxconnect.client.consumer.internal.processing.retry;

import org.jspecify.annotations.NullMarked;
