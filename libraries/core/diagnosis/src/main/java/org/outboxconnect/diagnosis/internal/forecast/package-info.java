/**
 * Forecasts how much more WAL can be written before a slot is at risk (its headroom), and how long
 * that headroom will last.
 */
@NullMarked
package org.outboxconnect.diagnosis.internal.forecast;

import org.jspecify.annotations.NullMarked;
