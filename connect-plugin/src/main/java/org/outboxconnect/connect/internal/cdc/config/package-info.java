/** The connector's settings, and what is wrong with them. It depends on no other CDC package. */
@NullMarked
package org.outboxconnect.connect.internal.cdc.config;

import org.jspecify.annotations.NullMarked;
