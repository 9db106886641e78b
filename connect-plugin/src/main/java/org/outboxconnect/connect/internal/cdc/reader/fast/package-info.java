/**
 * The fast path, and the only code that uses Debezium's internals. It changes how Debezium's
 * streaming thread and Connect's task wait for each other, and avoids repeated work on metadata;
 * decoding, offsets and errors stay Debezium's. It is loaded by name, and only beside a tested
 * Debezium version.
 */
@NullMarked
package org.outboxconnect.connect.internal.cdc.reader.fast;

import org.jspecify.annotations.NullMarked;
