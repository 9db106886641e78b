/**
 * Represents a change as a record in Debezium's form, with its position in the slot. The packages
 * that read and hold events share these classes.
 */
@NullMarked
package org.outboxconnect.connect.internal.cdc.change;

import org.jspecify.annotations.NullMarked;
