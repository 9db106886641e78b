/** What both command-line tools know about synchronous replication. */
@NullMarked
package org.outboxconnect.internal.standby;

import org.jspecify.annotations.NullMarked;
