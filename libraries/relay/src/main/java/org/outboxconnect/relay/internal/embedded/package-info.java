/** Runs the polling relay inside an application, instead of in Kafka Connect. */
@NullMarked
package org.outboxconnect.relay.internal.embedded;

import org.jspecify.annotations.NullMarked;
