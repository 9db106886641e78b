package org.outboxconnect.relay.store;

import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Creates the {@link OutboxStore} for one kind of database. The relay finds the providers with
 * {@link java.util.ServiceLoader}.
 *
 * <p><b>Unstable:</b> this interface can change in any release.
 */
public interface StoreProvider {

  /**
   * Returns the store at a URL; empty if the URL is for another provider.
   *
   * @param user null if the URL or the driver supplies it; the same applies to the password
   * @param instance the name that operators see for this relay
   */
  Optional<OutboxStore> forUrl(
      String url,
      @Nullable String user,
      @Nullable String password,
      String instance,
      StoreSettings settings);

  /**
   * Returns the store for an application's data source; empty if this provider does not support the
   * data source's kind of database. The provider may open a connection to find out.
   */
  default Optional<OutboxStore> forDataSource(
      DataSource dataSource, String instance, StoreSettings settings) throws StoreException {
    return Optional.empty();
  }
}
