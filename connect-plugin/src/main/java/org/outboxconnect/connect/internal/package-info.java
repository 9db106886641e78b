/**
 * Helpers that the connectors share. They are public only for use by other packages of the plugin,
 * and are not API.
 */
@NullMarked
package org.outboxconnect.connect.internal;

import org.jspecify.annotations.NullMarked;
