/** The client for Kafka Connect's REST API that the monitor and outboxctl share. */
@NullMarked
package org.outboxconnect.diagnosis.internal.connect;

import org.jspecify.annotations.NullMarked;
