/** What the publishing and the consuming half of the starter share. */
@NullMarked
package org.outboxconnect.spring.internal;

import org.jspecify.annotations.NullMarked;
