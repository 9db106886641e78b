/**
 * A change as a record in Debezium's form, and its position in the slot. All stages share these.
 */
@NullMarked
package org.outboxconnect.connect.internal.cdc.change;

import org.jspecify.annotations.NullMarked;
