/**
 * The fast path, which makes Debezium deliver changes sooner and with less CPU time. It is the only
 * code that uses Debezium's internals. It changes how Debezium's streaming thread and Connect's
 * task wait for each other, and avoids repeated work on metadata; Debezium still does the decoding,
 * and handles offsets and errors. The package's classes are loaded by name, and only if the
 * installed Debezium is the tested version.
 */
@NullMarked
package org.outboxconnect.connect.internal.cdc.reader.fast;

import org.jspecify.annotations.NullMarked;
