/** Tests of services that write or handle events. They need PostgreSQL, but no Kafka. */
@NullMarked
package org.outboxconnect.test;

import org.jspecify.annotations.NullMarked;
