/** The consuming half of the starter. Not public API. */
@NullMarked
package org.outboxconnect.spring.internal.inbox;

import org.jspecify.annotations.NullMarked;
