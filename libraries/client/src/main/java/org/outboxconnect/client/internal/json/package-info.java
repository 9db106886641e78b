/** Serialization with Jackson 2 and Jackson 3. Either may be absent at run time. */
@NullMarked
package org.outboxconnect.client.internal.json;

import org.jspecify.annotations.NullMarked;
