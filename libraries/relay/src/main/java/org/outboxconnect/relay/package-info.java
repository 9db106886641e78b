/** The relay that runs inside an application: {@link org.outboxconnect.relay.OutboxRelay}. */
@NullMarked
package org.outboxconnect.relay;

import org.jspecify.annotations.NullMarked;
