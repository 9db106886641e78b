package org.outboxconnect.relay.internal.engine;

import static java.util.Objects.requireNonNullElse;

import java.util.Iterator;
import java.util.Optional;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.store.OutboxStore;
import org.outboxconnect.relay.store.StoreException;
import org.outboxconnect.relay.store.StoreProvider;
import org.outboxconnect.relay.store.StoreSession;
import org.outboxconnect.relay.store.StoreSettings;

/**
 * Creates the {@link OutboxStore} for a database. This class asks each {@link StoreProvider} on the
 * class path, and uses the first provider that supports the database.
 */
public final class Stores {

  private static final String HINT =
      "depend on outbox-relay-postgresql, outbox-relay-sql (MySQL, MariaDB, H2, SQLite), outbox-mongodb, outbox-dynamodb or outbox-firestore; in Connect, use the store's own archive";

  private Stores() {}

  /**
   * Creates the store for a URL, without connecting.
   *
   * @throws IllegalArgumentException if the URL is invalid, or if the class path has no provider or
   *     no driver for it
   */
  public static OutboxStore forUrl(
      String url,
      @Nullable String user,
      @Nullable String password,
      String instance,
      StoreSettings settings) {
    try {
      for (StoreProvider provider : providers()) {
        Optional<OutboxStore> store = provider.forUrl(url, user, password, instance, settings);
        if (store.isPresent()) {
          return store.get();
        }
      }
    } catch (ServiceConfigurationError | NoClassDefFoundError e) {
      throw new IllegalArgumentException(
          "Cannot load a store: %s. [Hint: add all jars of the store's archive, or the dependencies of its library]"
              .formatted(requireNonNullElse(e.getCause(), e)),
          e);
    }
    throw new IllegalArgumentException(
        "No store on the class path supports the relay's database. [Hint: use a URL such as jdbc:postgresql://host/shop, and %s]"
            .formatted(HINT));
  }

  /**
   * Creates the store for a data source. The provider is chosen when the store is first opened,
   * because choosing may need a connection.
   */
  public static OutboxStore forDataSource(
      DataSource dataSource, String instance, StoreSettings settings) {
    return new Deferred(dataSource, instance, settings);
  }

  private static ServiceLoader<StoreProvider> providers() {
    return ServiceLoader.load(StoreProvider.class, Stores.class.getClassLoader());
  }

  private static final class Deferred implements OutboxStore {
    private final DataSource dataSource;
    private final String instance;
    private final StoreSettings settings;
    private volatile Optional<OutboxStore> chosen = Optional.empty();

    Deferred(DataSource dataSource, String instance, StoreSettings settings) {
      this.dataSource = dataSource;
      this.instance = instance;
      this.settings = settings;
    }

    @Override
    public StoreSession open() throws StoreException {
      for (Iterator<StoreProvider> providers = providers().iterator();
          chosen.isEmpty() && providers.hasNext(); ) {
        chosen = providers.next().forDataSource(dataSource, instance, settings);
      }
      return chosen
          .orElseThrow(() ->
              new StoreException(
                  StoreException.Kind.PERMANENT,
                  "No store on the class path supports this database. [Hint: %s]".formatted(HINT),
                  null))
          .open();
    }

    @Override
    public void countError(String cause) {
      chosen.ifPresent(store -> store.countError(cause));
    }

    @Override
    public void writeErrors() {
      chosen.ifPresent(OutboxStore::writeErrors);
    }

    @Override
    public void close() {
      chosen.ifPresent(OutboxStore::close);
    }

    @Override
    public String toString() {
      return chosen.map(Object::toString).orElse(settings.table());
    }
  }
}
