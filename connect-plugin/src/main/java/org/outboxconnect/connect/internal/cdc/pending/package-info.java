/**
 * Keeps an event's row pending until Kafka has acknowledged the event. It settles the acknowledged
 * rows, reads from the table what the slot cannot supply, and notices a row that the slot has
 * missed. docs/development/architecture.md has the rules.
 */
@NullMarked
package org.outboxconnect.connect.internal.cdc.pending;

import org.jspecify.annotations.NullMarked;
