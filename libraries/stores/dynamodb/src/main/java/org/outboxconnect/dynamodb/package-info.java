/** The writer and the inbox for DynamoDB. */
@NullMarked
package org.outboxconnect.dynamodb;

import org.jspecify.annotations.NullMarked;
