/** Settings and values that the parts of the consumer share. Not API. */
@NullMarked
package org.outboxconnect.client.consumer.internal;

import org.jspecify.annotations.NullMarked;
