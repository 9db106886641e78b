/** What the relay and the tools need for Firestore. */
@NullMarked
package org.outboxconnect.firestore.internal;

import org.jspecify.annotations.NullMarked;
