package org.outboxconnect.sqlstore.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.store.OutboxStore;
import org.outboxconnect.relay.store.StoreException;
import org.outboxconnect.relay.store.StoreProvider;
import org.outboxconnect.relay.store.StoreSettings;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.UrlDataSource;
import org.outboxconnect.storeadmin.internal.StoreUrl;

/**
 * Creates an {@link SqlStore} for {@code mysql:}, {@code mariadb:} and JDBC URLs, and for data
 * sources whose database has an {@code SqlDialect}.
 */
public final class SqlProvider implements StoreProvider {

  /** Called by {@link java.util.ServiceLoader}. */
  public SqlProvider() {}

  @Override
  public Optional<OutboxStore> forUrl(
      String url,
      @Nullable String user,
      @Nullable String password,
      String instance,
      StoreSettings settings) {
    return UrlDataSource.supports(url)
        ? Optional.of(
            new SqlStore(
                new UrlDataSource(StoreUrl.parse(url, user, password)), instance, settings))
        : Optional.empty();
  }

  @Override
  public Optional<OutboxStore> forDataSource(
      DataSource dataSource, String instance, StoreSettings settings) throws StoreException {
    try (Connection connection = dataSource.getConnection()) {
      return Sql.of(connection).map(any -> new SqlStore(dataSource, instance, settings));
    } catch (SQLException e) {
      throw SqlStore.failureOf(e);
    }
  }
}
