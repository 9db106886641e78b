/**
 * Sends a webhook notification, promptly and once, when a slot, outbox or server has a problem, and
 * again when it is resolved.
 */
@NullMarked
package org.outboxconnect.monitor.internal.alert;

import org.jspecify.annotations.NullMarked;
