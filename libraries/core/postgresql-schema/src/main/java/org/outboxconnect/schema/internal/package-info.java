/** What outboxctl, the monitor and the starter share about the schema. Not API. */
@NullMarked
package org.outboxconnect.schema.internal;

import org.jspecify.annotations.NullMarked;
