/** Not part of the API. */
@NullMarked
package org.outboxconnect.test.internal;

import org.jspecify.annotations.NullMarked;
