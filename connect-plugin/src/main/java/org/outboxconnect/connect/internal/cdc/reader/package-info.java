/**
 * Streams a slot through Debezium's task. Debezium is used only through Connect's API, except in
 * the subpackage {@code fast}.
 */
@NullMarked
package org.outboxconnect.connect.internal.cdc.reader;

import org.jspecify.annotations.NullMarked;
