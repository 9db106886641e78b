/** Resolves database URLs, {@code PG*} variables and {@code .pgpass} for the command-line tools. */
@NullMarked
package org.outboxconnect.internal.url;

import org.jspecify.annotations.NullMarked;
