/** The client for Kafka Connect's REST API that the monitor and outboxctl share. */
@NullMarked
package org.outboxconnect.monitor.internal.connect;

import org.jspecify.annotations.NullMarked;
