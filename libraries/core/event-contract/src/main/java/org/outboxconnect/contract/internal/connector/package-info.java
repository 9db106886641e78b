/**
 * Interprets the settings and stack traces of Kafka Connect's connectors, for the plugin, outboxctl
 * and the monitor. Not public API.
 */
@NullMarked
package org.outboxconnect.contract.internal.connector;

import org.jspecify.annotations.NullMarked;
