/** Daemon threads with small stacks. */
@NullMarked
package org.outboxconnect.diagnosis.internal.thread;

import org.jspecify.annotations.NullMarked;
