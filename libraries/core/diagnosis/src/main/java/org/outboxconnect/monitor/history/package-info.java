/** The results of earlier polls, from which durations and trends are computed. */
@NullMarked
package org.outboxconnect.monitor.history;

import org.jspecify.annotations.NullMarked;
