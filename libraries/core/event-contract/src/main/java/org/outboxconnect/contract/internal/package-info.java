/**
 * The rules for events, shared by the writer, the relays and the tools. Not public API: all modules
 * of Outbox Connect on a class path must have the same version.
 */
@NullMarked
package org.outboxconnect.contract.internal;

import org.jspecify.annotations.NullMarked;
