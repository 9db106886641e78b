/**
 * Kafka Connect's connectors, as the plugin, outboxctl and the monitor read them. Not public API.
 */
@NullMarked
package org.outboxconnect.contract.internal.connector;

import org.jspecify.annotations.NullMarked;
