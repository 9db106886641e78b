/**
 * What outboxctl and the monitor need from a store other than PostgreSQL. It needs no Kafka client.
 */
@NullMarked
package org.outboxconnect.storeadmin;

import org.jspecify.annotations.NullMarked;
