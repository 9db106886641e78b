/** Keeps large payloads in Amazon S3 or a compatible store. */
@NullMarked
package org.outboxconnect.s3;

import org.jspecify.annotations.NullMarked;
