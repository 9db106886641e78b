/** The host of the engine inside an application. */
@NullMarked
package org.outboxconnect.relay.internal.embedded;

import org.jspecify.annotations.NullMarked;
