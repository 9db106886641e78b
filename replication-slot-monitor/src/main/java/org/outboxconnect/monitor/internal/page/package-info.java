/** The status page, rendered on the server without scripts. */
@NullMarked
package org.outboxconnect.monitor.internal.page;

import org.jspecify.annotations.NullMarked;
