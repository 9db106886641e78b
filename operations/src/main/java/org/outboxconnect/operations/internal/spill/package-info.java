/** Moves the events of a stalled slot into the table of held events. */
@NullMarked
package org.outboxconnect.operations.internal.spill;

import org.jspecify.annotations.NullMarked;
