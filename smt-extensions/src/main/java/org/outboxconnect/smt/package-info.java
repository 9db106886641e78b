/**
 * Single message transforms and predicates for outbox events.
 *
 * <p>Each transform or predicate is one class, named after its effect, with one settings class.
 * Such a class may use Connect's API, but neither Debezium nor Kafka's internals. Its tests cover a
 * tombstone, a null key, a missing field, a heartbeat, another table, and applying it twice to a
 * record. They also check that the input stays unchanged.
 */
@NullMarked
package org.outboxconnect.smt;

import org.jspecify.annotations.NullMarked;
