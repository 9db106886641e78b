/**
 * Code about the PostgreSQL schema that outboxctl, the monitor and the Spring Boot starter share.
 * Not public API.
 */
@NullMarked
package org.outboxconnect.schema.internal;

import org.jspecify.annotations.NullMarked;
