package org.outboxconnect.diagnosis.internal.sample;

import java.time.Instant;

/**
 * Identifies the server that answered. Together, the system identifier and the start time tell
 * servers apart, even a primary and its standby. Both values are the same for all databases of one
 * server.
 *
 * @param systemIdentifier the cluster's identifier; a standby has that of its primary
 * @param timeline the timeline of the last checkpoint; grows with each promotion and restore
 * @param startedAt when the server was started, by its clock
 */
public record ServerIdentity(long systemIdentifier, int timeline, Instant startedAt) {}
