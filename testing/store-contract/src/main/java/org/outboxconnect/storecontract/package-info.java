/**
 * The tests that define a store of the polling relay: {@link
 * org.outboxconnect.storecontract.StoreContract}.
 */
@NullMarked
package org.outboxconnect.storecontract;

import org.jspecify.annotations.NullMarked;
