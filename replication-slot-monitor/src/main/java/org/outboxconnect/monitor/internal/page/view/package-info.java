/** View models for the templates in {@code src/main/jte}, which are compiled into this package. */
@NullMarked
package org.outboxconnect.monitor.internal.page.view;

import org.jspecify.annotations.NullMarked;
