/**
 * What the polling relay needs from a database. {@link org.outboxconnect.relay.store.StoreSession}
 * states the guarantees, and {@code outbox-store-contract} tests them.
 *
 * <p><b>Unstable:</b> the types of this package can change in any release.
 */
@NullMarked
package org.outboxconnect.relay.store;

import org.jspecify.annotations.NullMarked;
