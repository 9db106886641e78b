/** Adds the inbox to the listener containers that the application already has. */
@NullMarked
package org.outboxconnect.spring.internal.idempotent;

import org.jspecify.annotations.NullMarked;
