/**
 * The two ways to stream a slot: Debezium's task, and the direct reader, which decodes the WAL
 * without Debezium. Debezium is used only through Connect's API, except in the subpackage {@code
 * fast}.
 */
@NullMarked
package org.outboxconnect.connect.internal.cdc.reader;

import org.jspecify.annotations.NullMarked;
