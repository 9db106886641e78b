package org.outboxconnect.monitor.status;

import java.util.function.Supplier;

/** Supplies the current status to all outputs. Thread-safe, and never blocks. */
public interface StatusBoard extends Supplier<MonitorStatus> {}
