/** What the relay and the tools need for DynamoDB. */
@NullMarked
package org.outboxconnect.dynamodb.internal;

import org.jspecify.annotations.NullMarked;
