package org.outboxconnect.sql.internal.admin;

import java.time.Duration;
import java.util.Optional;
import org.outboxconnect.sql.internal.SqlDatabase;
import org.outboxconnect.sql.internal.UrlDataSource;
import org.outboxconnect.storeadmin.internal.StoreAdmin;
import org.outboxconnect.storeadmin.internal.StoreAdminProvider;
import org.outboxconnect.storeadmin.internal.StoreUrl;

/** Creates an {@link SqlAdmin} for {@code mysql:}, {@code mariadb:} and JDBC URLs. */
public final class SqlAdminProvider implements StoreAdminProvider {

  /** Called by {@link java.util.ServiceLoader}. */
  public SqlAdminProvider() {}

  @Override
  public Optional<StoreAdmin> forUrl(StoreUrl url, Duration timeout) {
    return UrlDataSource.supports(url.url())
        ? Optional.of(new SqlAdmin(new SqlDatabase(new UrlDataSource(url), timeout)))
        : Optional.empty();
  }
}
