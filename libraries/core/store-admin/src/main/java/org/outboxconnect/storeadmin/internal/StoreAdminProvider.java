package org.outboxconnect.storeadmin.internal;

import java.time.Duration;
import java.util.Optional;

/**
 * Creates the {@link StoreAdmin} for one kind of store. {@link java.util.ServiceLoader} finds the
 * providers.
 */
public interface StoreAdminProvider {

  /**
   * Returns a {@link StoreAdmin} for the store at this URL, without connecting yet. The result is
   * empty if the URL's scheme belongs to another kind of store.
   *
   * @param timeout how long to wait for one answer of the store
   */
  Optional<StoreAdmin> forUrl(StoreUrl url, Duration timeout);
}
