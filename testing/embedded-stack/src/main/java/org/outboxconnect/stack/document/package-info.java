/** MongoDB, and emulators of DynamoDB and Firestore, on the loopback address. */
@NullMarked
package org.outboxconnect.stack.document;

import org.jspecify.annotations.NullMarked;
