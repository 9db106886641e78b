/**
 * Sends a webhook notification, promptly and once, when a slot, outbox or server has a problem, and
 * again when it is resolved.
 */
@NullMarked
package org.outboxconnect.monitor.alert;

import org.jspecify.annotations.NullMarked;
