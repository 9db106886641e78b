/** Recognizes outbox rows among the records of a connector, and reads their columns. */
@NullMarked
package org.outboxconnect.smt.internal.row;

import org.jspecify.annotations.NullMarked;
