/** What the relay and the tools need for MongoDB. */
@NullMarked
package org.outboxconnect.mongodb.internal;

import org.jspecify.annotations.NullMarked;
