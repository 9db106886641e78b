/** Implements the administrative interface for PostgreSQL. */
@NullMarked
package org.outboxconnect.schema.internal.admin;

import org.jspecify.annotations.NullMarked;
