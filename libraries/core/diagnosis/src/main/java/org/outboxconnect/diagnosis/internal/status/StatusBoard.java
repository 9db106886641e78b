package org.outboxconnect.diagnosis.internal.status;

import java.util.function.Supplier;

/**
 * Supplies the current status to all of the monitor's outputs, such as its status page and its
 * metrics. Thread-safe, and never blocks.
 */
public interface StatusBoard extends Supplier<MonitorStatus> {}
