/**
 * Defines the CDC connector's settings, and finds the mistakes in them. This package depends on no
 * other CDC package.
 */
@NullMarked
package org.outboxconnect.connect.internal.cdc.config;

import org.jspecify.annotations.NullMarked;
