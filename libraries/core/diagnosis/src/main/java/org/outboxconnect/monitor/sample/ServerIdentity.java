package org.outboxconnect.monitor.sample;

import java.time.Instant;

/**
 * Identifies the server that answered. The system identifier and the start time together
 * distinguish servers, even a primary from its standby, and are equal for all databases of one
 * server.
 *
 * @param systemIdentifier the cluster's identifier; a standby has that of its primary
 * @param timeline the timeline of the last checkpoint; grows with each promotion and restore
 * @param startedAt when the server was started, by its clock
 */
public record ServerIdentity(long systemIdentifier, int timeline, Instant startedAt) {}
