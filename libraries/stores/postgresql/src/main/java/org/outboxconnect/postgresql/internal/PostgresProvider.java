package org.outboxconnect.postgresql.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.Properties;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.store.OutboxStore;
import org.outboxconnect.relay.store.StoreException;
import org.outboxconnect.relay.store.StoreProvider;
import org.outboxconnect.relay.store.StoreSettings;
import org.outboxconnect.storeadmin.internal.StoreUrl;

/**
 * Creates the {@link PostgresStore} through which an embedded relay polls an outbox in PostgreSQL.
 */
public final class PostgresProvider implements StoreProvider {

  /** Called by {@link java.util.ServiceLoader}. */
  public PostgresProvider() {}

  @Override
  public Optional<OutboxStore> forUrl(
      String url,
      @Nullable String user,
      @Nullable String password,
      String instance,
      StoreSettings settings) {
    StoreUrl given =
        url.strip().startsWith("postgres")
            ? StoreUrl.parse(url, user, password)
            : new StoreUrl(url, user, password);
    if (!given.url().startsWith(UrlEndpoint.SCHEME)) {
      return Optional.empty();
    }
    UrlEndpoint.Login login =
        new UrlEndpoint.Login(
            given.url(), given.user(), given.password(), new Properties(), null, null);
    return Optional.of(store(new UrlEndpoint(() -> login, instance), settings));
  }

  @Override
  public Optional<OutboxStore> forDataSource(
      DataSource dataSource, String instance, StoreSettings settings) throws StoreException {
    Optional<Supplier<UrlEndpoint.Login>> login =
        hasHikari() ? HikariLogin.of(dataSource) : Optional.empty();
    if (login.isPresent()) {
      return Optional.of(store(new UrlEndpoint(login.get(), instance), settings));
    }
    try (Connection connection = dataSource.getConnection()) {
      return "PostgreSQL".equals(connection.getMetaData().getDatabaseProductName())
          ? Optional.of(store(new PoolEndpoint(dataSource, instance), settings))
          : Optional.empty();
    } catch (SQLException e) {
      throw Problem.failureOf(e);
    }
  }

  private static boolean hasHikari() {
    return PostgresProvider.class.getResource("/com/zaxxer/hikari/HikariDataSource.class") != null;
  }

  private static OutboxStore store(Endpoint endpoint, StoreSettings settings) {
    return new PostgresStore(
        endpoint, settings, true, new Reports(endpoint, null), PostgresStore.CHECK_INTERVAL);
  }
}
