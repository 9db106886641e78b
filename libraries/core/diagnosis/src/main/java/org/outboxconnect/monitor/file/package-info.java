/** Readable descriptions of file system errors. */
@NullMarked
package org.outboxconnect.monitor.file;

import org.jspecify.annotations.NullMarked;
