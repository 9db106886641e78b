/**
 * The tests that define a store of the polling relay: {@link
 * org.outboxconnect.storecontract.StoreContract}.
 *
 * <p><b>Unstable:</b> the types of this package can change in any release.
 */
@NullMarked
package org.outboxconnect.storecontract;

import org.jspecify.annotations.NullMarked;
