/**
 * The thread that applies, retries and dead-letters records, and the redrive.
 *
 * <p>Attempt counts can be inexact while offsets cannot be committed. A crash may then go
 * uncounted, and a kill while a single record waits for that commit counts as an attempt, though
 * never as its only one.
 */
@NullMarked
package org.outboxconnect.client.consumer.internal.processing;

import org.jspecify.annotations.NullMarked;
