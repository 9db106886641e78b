/** Publishing in JDBC and R2DBC transactions. */
@NullMarked
package org.outboxconnect.spring.internal.publish;

import org.jspecify.annotations.NullMarked;
