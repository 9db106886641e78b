/** The benchmark of the backlogs that a long outage leaves in PostgreSQL. */
@NullMarked
package org.outboxconnect.bench.recovery;

import org.jspecify.annotations.NullMarked;
