/** Table names, statements and the driver's details, for the writer and the inbox. */
@NullMarked
package org.outboxconnect.client.internal.jdbc;

import org.jspecify.annotations.NullMarked;
