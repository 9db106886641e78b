package org.outboxconnect.storeadmin;

import java.time.Duration;
import java.util.Optional;

/**
 * Creates the {@link StoreAdmin} for one kind of store. {@link java.util.ServiceLoader} finds the
 * providers.
 */
public interface StoreAdminProvider {

  /**
   * Returns the administration of the store at this URL, without connecting yet. It is empty if the
   * scheme belongs to another store.
   *
   * @param timeout how long to wait for one answer of the store
   */
  Optional<StoreAdmin> forUrl(StoreUrl url, Duration timeout);
}
