/**
 * What outboxctl, the monitor and the Spring Boot starter need in order to administer a store. This
 * package needs no Kafka client.
 */
@NullMarked
package org.outboxconnect.storeadmin.internal;

import org.jspecify.annotations.NullMarked;
