/**
 * Supports tests of services that write or handle events. Such tests need PostgreSQL, but no Kafka.
 */
@NullMarked
package org.outboxconnect.test;

import org.jspecify.annotations.NullMarked;
