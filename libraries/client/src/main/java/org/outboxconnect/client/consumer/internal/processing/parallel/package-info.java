/**
 * The processor for {@code parallelKeys}, which applies the records of different keys on a pool of
 * threads.
 */
@NullMarked
package org.outboxconnect.client.consumer.internal.processing.parallel;

import org.jspecify.annotations.NullMarked;
