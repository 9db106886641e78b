/** The writer and the inbox for MongoDB. */
@NullMarked
package org.outboxconnect.mongodb;

import org.jspecify.annotations.NullMarked;
