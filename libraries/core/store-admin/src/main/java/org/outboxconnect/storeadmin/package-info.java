/** The result of checking a store, which an SQL dialect can return. */
@NullMarked
package org.outboxconnect.storeadmin;

import org.jspecify.annotations.NullMarked;
