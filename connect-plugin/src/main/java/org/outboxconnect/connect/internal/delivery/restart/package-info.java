/**
 * Lets a task ask its connector for a restart, which is the only way to get a new producer. The
 * request travels through the database, and carries the task's findings to its successor. In the
 * connector, {@code StandingRestart} repeats a restart until the tasks have reported that they have
 * started. Not public API.
 */
@NullMarked
package org.outboxconnect.connect.internal.delivery.restart;

import org.jspecify.annotations.NullMarked;
