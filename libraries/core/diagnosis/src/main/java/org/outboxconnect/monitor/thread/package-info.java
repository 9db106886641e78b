/** Daemon threads with small stacks. */
@NullMarked
package org.outboxconnect.monitor.thread;

import org.jspecify.annotations.NullMarked;
