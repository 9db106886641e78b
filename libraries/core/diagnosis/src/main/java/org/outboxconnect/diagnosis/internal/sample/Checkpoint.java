package org.outboxconnect.diagnosis.internal.sample;

import java.time.Duration;

/**
 * The last checkpoint.
 *
 * @param age its age by the server's clock
 */
public record Checkpoint(Duration age) {}
