/** Checks whether PostgreSQL's type jsonb can store a text, before the text is sent. */
@NullMarked
package org.outboxconnect.client.internal.jsonb;

import org.jspecify.annotations.NullMarked;
