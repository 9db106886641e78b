/** Reports a consumer's activity as Micrometer meters. */
@NullMarked
package org.outboxconnect.micrometer;

import org.jspecify.annotations.NullMarked;
