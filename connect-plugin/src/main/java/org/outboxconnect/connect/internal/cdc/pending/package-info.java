/**
 * Decides from the pending rows what is sent, and in which order, and settles those rows when Kafka
 * has their events. docs/development/architecture.md has the rules.
 */
@NullMarked
package org.outboxconnect.connect.internal.cdc.pending;

import org.jspecify.annotations.NullMarked;
