/**
 * The record headers of an event: names, selection, JSON members and W3C Trace Context.
 *
 * <p>A {@code tracestate} with an invalid member or more than 32 members is dropped whole, as the
 * W3C test suite requires. If a key occurs several times, only its first member stays, because
 * OpenTelemetry would discard a list with duplicate keys. Above 512 characters, whole members are
 * removed.
 */
@NullMarked
package org.outboxconnect.records.internal.header;

import org.jspecify.annotations.NullMarked;
