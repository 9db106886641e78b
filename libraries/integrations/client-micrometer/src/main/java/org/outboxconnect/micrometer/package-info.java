/** What a consumer does, as meters of Micrometer. */
@NullMarked
package org.outboxconnect.micrometer;

import org.jspecify.annotations.NullMarked;
