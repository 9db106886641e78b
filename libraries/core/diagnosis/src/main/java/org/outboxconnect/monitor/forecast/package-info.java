/** How much headroom a slot has, and how long it will last. */
@NullMarked
package org.outboxconnect.monitor.forecast;

import org.jspecify.annotations.NullMarked;
