/** Runs PostgreSQL, Kafka and Kafka Connect with the CDC relay in Testcontainers. */
@NullMarked
package org.outboxconnect.test.containers;

import org.jspecify.annotations.NullMarked;
