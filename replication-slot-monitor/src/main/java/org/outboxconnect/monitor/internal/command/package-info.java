/** The command line, the logging setup and the wiring of the monitor's components. */
@NullMarked
package org.outboxconnect.monitor.internal.command;

import org.jspecify.annotations.NullMarked;
