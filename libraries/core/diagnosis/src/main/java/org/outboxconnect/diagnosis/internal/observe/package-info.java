/**
 * Samples a server with SQL, without interfering with its workload. In the monitor's code, a probe
 * is one such query; it is unrelated to the CDC relay's probe rows.
 */
@NullMarked
package org.outboxconnect.diagnosis.internal.observe;

import org.jspecify.annotations.NullMarked;
