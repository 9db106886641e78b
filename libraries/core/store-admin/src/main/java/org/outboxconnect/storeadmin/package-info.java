/** What outboxctl, the monitor and the starter need from a store. It needs no Kafka client. */
@NullMarked
package org.outboxconnect.storeadmin;

import org.jspecify.annotations.NullMarked;
