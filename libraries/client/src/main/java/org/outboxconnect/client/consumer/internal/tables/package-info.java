/** All SQL on the consumer's tables, in one class per table. */
@NullMarked
package org.outboxconnect.client.consumer.internal.tables;

import org.jspecify.annotations.NullMarked;
