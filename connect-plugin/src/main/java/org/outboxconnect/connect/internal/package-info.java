/** Public only because the driver makes it by its name; no promise to anybody else. */
@NullMarked
package org.outboxconnect.connect.internal;

import org.jspecify.annotations.NullMarked;
