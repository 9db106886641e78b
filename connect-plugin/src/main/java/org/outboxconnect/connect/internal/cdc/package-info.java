/**
 * The task of {@link org.outboxconnect.connect.OutboxCdcSource}; not API.
 *
 * <p>{@code CdcTask} is the only class that Connect calls. Its {@code Relay} opens one {@code
 * Session} per database connection. A session passes each event through the packages {@code
 * pending} and {@code hold} to the send queue ({@code SendGate}) in the package {@code delivery}.
 * The package {@code slot} decides when the slot is streamed. Those packages decide about order and
 * durability. They reach the database only through the interfaces of {@code store}, so a simulation
 * can run them. docs/development/architecture.md has the diagram and the invariant.
 */
@NullMarked
package org.outboxconnect.connect.internal.cdc;

import org.jspecify.annotations.NullMarked;
