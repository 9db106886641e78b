/**
 * Samples a server with SQL, without interfering with its workload. In the monitor's code, a probe
 * is one such query.
 */
@NullMarked
package org.outboxconnect.diagnosis.internal.observe;

import org.jspecify.annotations.NullMarked;
