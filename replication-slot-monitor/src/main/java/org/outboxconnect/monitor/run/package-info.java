/** Polls all servers at a fixed rate and provides their current status. */
@NullMarked
package org.outboxconnect.monitor.run;

import org.jspecify.annotations.NullMarked;
