/**
 * Parses the setting {@code synchronous_standby_names}, and assesses a standby's copy of a slot.
 * Not public API.
 */
@NullMarked
package org.outboxconnect.internal.standby;

import org.jspecify.annotations.NullMarked;
