/** The rules that a row must satisfy to become a record. */
@NullMarked
package org.outboxconnect.records.internal.guard;

import org.jspecify.annotations.NullMarked;
