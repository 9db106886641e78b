/**
 * The results of one poll of one server. A value that is unavailable because of a privilege or the
 * server version is absent, never zero.
 */
@NullMarked
package org.outboxconnect.diagnosis.internal.sample;

import org.jspecify.annotations.NullMarked;
