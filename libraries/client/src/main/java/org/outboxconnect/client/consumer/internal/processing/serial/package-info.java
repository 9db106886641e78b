/** The default processor, which applies the records of a poll in order on one thread. */
@NullMarked
package org.outboxconnect.client.consumer.internal.processing.serial;

import org.jspecify.annotations.NullMarked;
