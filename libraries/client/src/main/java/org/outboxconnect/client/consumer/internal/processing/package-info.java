/**
 * What both processors share to apply, retry and dead-letter the records of a batch, and the
 * redrive.
 *
 * <p>Attempt counts can be inexact while offsets cannot be committed. A crash may then go
 * uncounted. Conversely, if the process is killed while a batch of one record waits for the offset
 * commit, that counts as an attempt of the record, although the handler has not run. Such a kill
 * alone never uses up all attempts of the record.
 */
@NullMarked
package org.outboxconnect.client.consumer.internal.processing;

import org.jspecify.annotations.NullMarked;
