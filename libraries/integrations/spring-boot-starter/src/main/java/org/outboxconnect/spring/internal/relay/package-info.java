/** The embedded relay as a bean, with its properties and metrics. */
@NullMarked
package org.outboxconnect.spring.internal.relay;

import org.jspecify.annotations.NullMarked;
