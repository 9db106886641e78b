/** Exposes the monitor's status as Prometheus metrics. */
@NullMarked
package org.outboxconnect.monitor.internal.metrics;

import org.jspecify.annotations.NullMarked;
