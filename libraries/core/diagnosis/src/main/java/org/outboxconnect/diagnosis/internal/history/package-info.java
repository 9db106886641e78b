/** The results of earlier polls, from which durations and trends are computed. */
@NullMarked
package org.outboxconnect.diagnosis.internal.history;

import org.jspecify.annotations.NullMarked;
