/** The first stage of the CDC relay: it selects the events among the slot's changes. */
@NullMarked
package org.outboxconnect.connect.internal.cdc.read;

import org.jspecify.annotations.NullMarked;
