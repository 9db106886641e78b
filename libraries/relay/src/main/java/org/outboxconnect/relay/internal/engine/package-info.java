/**
 * The polling engine. It reads from a store, validates, keeps each aggregate in order, parks and
 * marks. A host supplies the thread and a {@link org.outboxconnect.relay.internal.engine.Sender}.
 */
@NullMarked
package org.outboxconnect.relay.internal.engine;

import org.jspecify.annotations.NullMarked;
