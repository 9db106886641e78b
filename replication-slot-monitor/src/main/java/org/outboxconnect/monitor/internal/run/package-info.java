/** Polls all servers at a fixed rate and provides their current status. */
@NullMarked
package org.outboxconnect.monitor.internal.run;

import org.jspecify.annotations.NullMarked;
