/** What each of our plugins needs towards Kafka Connect. */
@NullMarked
package org.outboxconnect.smt.internal.plugin;

import org.jspecify.annotations.NullMarked;
