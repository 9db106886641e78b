/** Serves the monitor's status over HTTP. */
@NullMarked
package org.outboxconnect.monitor.internal.http;

import org.jspecify.annotations.NullMarked;
