/**
 * Reaches a copy of OpenTelemetry's API that our classes cannot link to: that of the Java agent, or
 * that of a Connect worker. Not public API.
 */
@NullMarked
package org.outboxconnect.contract.internal.tracing;

import org.jspecify.annotations.NullMarked;
