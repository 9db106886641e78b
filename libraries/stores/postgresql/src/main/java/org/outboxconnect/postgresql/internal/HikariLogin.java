package org.outboxconnect.postgresql.internal;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.SQLException;
import java.util.Optional;
import java.util.function.Supplier;
import javax.sql.DataSource;

/** Reads how a HikariCP pool connects, so that the relay needs none of its connections. */
final class HikariLogin {

  private HikariLogin() {}

  /** Empty if the data source is no such pool, or gets its connections or user from elsewhere. */
  static Optional<Supplier<UrlEndpoint.Login>> of(DataSource dataSource) {
    HikariDataSource pool;
    try {
      if (!dataSource.isWrapperFor(HikariDataSource.class)) {
        return Optional.empty();
      }
      pool = dataSource.unwrap(HikariDataSource.class);
    } catch (SQLException cannotUnwrap) {
      return Optional.empty();
    }
    String url = pool.getJdbcUrl();
    if (url == null
        || !url.startsWith(UrlEndpoint.SCHEME)
        || pool.getDataSource() != null
        || pool.getDataSourceClassName() != null
        || (pool.getUsername() == null && !url.contains("user="))) {
      return Optional.empty();
    }
    return Optional.of(
        () ->
            new UrlEndpoint.Login(
                url,
                pool.getUsername(),
                pool.getPassword(),
                pool.getDataSourceProperties(),
                pool.getSchema(),
                pool.getConnectionInitSql()));
  }
}
