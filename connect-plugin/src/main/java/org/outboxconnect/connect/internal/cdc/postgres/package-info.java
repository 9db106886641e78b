/** The SQL behind the interfaces of {@code store}. It decides nothing about order. */
@NullMarked
package org.outboxconnect.connect.internal.cdc.postgres;

import org.jspecify.annotations.NullMarked;
