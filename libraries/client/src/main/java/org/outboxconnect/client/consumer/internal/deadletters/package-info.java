/** Writes and reads the dead-letter topic. */
@NullMarked
package org.outboxconnect.client.consumer.internal.deadletters;

import org.jspecify.annotations.NullMarked;
