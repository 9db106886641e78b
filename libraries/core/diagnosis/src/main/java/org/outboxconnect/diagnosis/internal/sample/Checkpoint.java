package org.outboxconnect.diagnosis.internal.sample;

import java.time.Duration;

/**
 * The last checkpoint.
 *
 * @param age its age by the server's clock
 * @param redo the LSN at which a crash recovery would start
 */
public record Checkpoint(Duration age, Lsn redo) {}
