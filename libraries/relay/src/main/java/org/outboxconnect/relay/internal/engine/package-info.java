/**
 * The polling engine. It reads events from a store, validates them, keeps each aggregate in order,
 * parks the events that cannot be sent, and marks the others as published. Its host, which is a
 * Connect task or the embedded relay, supplies the thread and a {@link
 * org.outboxconnect.relay.internal.engine.Sender}.
 */
@NullMarked
package org.outboxconnect.relay.internal.engine;

import org.jspecify.annotations.NullMarked;
