/**
 * The second stage, under the policy {@code park}: it decides for each event whether it is sent or
 * stored, and releases the stored ones that can leave.
 */
@NullMarked
package org.outboxconnect.connect.internal.cdc.hold;

import org.jspecify.annotations.NullMarked;
