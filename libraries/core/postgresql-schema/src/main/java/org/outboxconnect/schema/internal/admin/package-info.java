/**
 * Implements the administrative interface for PostgreSQL. It reads every schema version that has a
 * registry.
 */
@NullMarked
package org.outboxconnect.schema.internal.admin;

import org.jspecify.annotations.NullMarked;
