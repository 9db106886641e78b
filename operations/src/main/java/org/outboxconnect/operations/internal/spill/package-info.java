/** The commands that drop a replication slot: {@code spill} and {@code drop-slot}. */
@NullMarked
package org.outboxconnect.operations.internal.spill;

import org.jspecify.annotations.NullMarked;
