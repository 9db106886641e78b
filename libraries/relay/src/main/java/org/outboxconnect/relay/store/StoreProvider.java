package org.outboxconnect.relay.store;

import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** Creates a store. {@link java.util.ServiceLoader} finds the providers. */
public interface StoreProvider {

  /**
   * The store at a URL; empty if the scheme belongs to another store. It does not connect, because
   * a relay may start while its database is down.
   *
   * @param user null if the URL or the driver supplies it, as for the password
   * @param instance the name that operators see for this relay
   */
  Optional<OutboxStore> forUrl(
      String url,
      @Nullable String user,
      @Nullable String password,
      String instance,
      StoreSettings settings);

  /**
   * The store behind an application's data source; empty if its database is not this store's. It
   * may connect to find out.
   */
  default Optional<OutboxStore> forDataSource(
      DataSource dataSource, String instance, StoreSettings settings) throws StoreException {
    return Optional.empty();
  }
}
