/** The command line, the logging setup and the wiring of the monitor's components. */
@NullMarked
package org.outboxconnect.monitor.command;

import org.jspecify.annotations.NullMarked;
