/** Readable descriptions of file system errors. */
@NullMarked
package org.outboxconnect.diagnosis.internal.file;

import org.jspecify.annotations.NullMarked;
