/**
 * Runs an event through a second instance of the connector's SMTs and converters, without sending
 * it, to learn why the event fails and when a retry can succeed. The classes call such a trial a
 * <i>probe</i>. Not public API.
 */
@NullMarked
package org.outboxconnect.connect.internal.delivery.trial;

import org.jspecify.annotations.NullMarked;
