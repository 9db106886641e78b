/**
 * The first stage of the CDC relay: it decodes the slot's changes, and selects the events among
 * them.
 */
@NullMarked
package org.outboxconnect.connect.internal.cdc.read;

import org.jspecify.annotations.NullMarked;
