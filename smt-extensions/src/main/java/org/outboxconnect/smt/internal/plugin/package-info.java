/** Kafka Connect support code that all our plugins share. */
@NullMarked
package org.outboxconnect.smt.internal.plugin;

import org.jspecify.annotations.NullMarked;
