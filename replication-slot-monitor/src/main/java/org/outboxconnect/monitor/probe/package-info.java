/** Samples a server with SQL, without interfering with its workload. */
@NullMarked
package org.outboxconnect.monitor.probe;

import org.jspecify.annotations.NullMarked;
