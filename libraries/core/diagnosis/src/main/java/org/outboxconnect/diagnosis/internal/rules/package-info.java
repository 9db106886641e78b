/** The rules that diagnose what is wrong with a slot, explain why, and say what to do first. */
@NullMarked
package org.outboxconnect.diagnosis.internal.rules;

import org.jspecify.annotations.NullMarked;
