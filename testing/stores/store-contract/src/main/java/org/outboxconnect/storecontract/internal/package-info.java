/** Checks that the store contract shares with this repository's other tests. */
@NullMarked
package org.outboxconnect.storecontract.internal;

import org.jspecify.annotations.NullMarked;
