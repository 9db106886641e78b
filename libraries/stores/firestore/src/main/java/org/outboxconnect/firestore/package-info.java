/** The writer and the inbox for Firestore. */
@NullMarked
package org.outboxconnect.firestore;

import org.jspecify.annotations.NullMarked;
