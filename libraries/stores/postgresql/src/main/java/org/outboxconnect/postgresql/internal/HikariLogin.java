package org.outboxconnect.postgresql.internal;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.SQLException;
import java.util.Optional;
import java.util.function.Supplier;
import javax.sql.DataSource;

/**
 * Reads the <i>login</i> of a HikariCP pool, which is the URL, the credentials and the settings
 * with which the pool connects. With that login, the relay can open its own connections instead of
 * borrowing them from the pool.
 */
final class HikariLogin implements Supplier<UrlEndpoint.Login> {

  private final DataSource dataSource;
  private volatile HikariDataSource pool;

  private HikariLogin(DataSource dataSource, HikariDataSource pool) {
    this.dataSource = dataSource;
    this.pool = pool;
  }

  /**
   * Returns a supplier of the pool's login. The result is empty if the data source is not a
   * HikariCP pool for PostgreSQL. It is also empty if the pool gets its connections from another
   * data source, or if neither the pool's settings nor its URL name a user.
   */
  static Optional<Supplier<UrlEndpoint.Login>> of(DataSource dataSource) {
    return poolOf(dataSource).map(pool -> new HikariLogin(dataSource, pool));
  }

  private static Optional<HikariDataSource> poolOf(DataSource dataSource) {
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
    return Optional.of(pool);
  }

  /**
   * Returns the pool's current login. If the pool is closed, this method looks for a new pool
   * behind the data source. The data source can be a proxy, such as that of Spring Cloud's refresh
   * scope, which closes its pool and creates another with a new login.
   */
  @Override
  public UrlEndpoint.Login get() {
    HikariDataSource current = pool;
    try {
      current = current.isClosed() ? poolOf(dataSource).orElse(current) : current;
      pool = current;
    } catch (RuntimeException noNewPool) {
      // Keep the old login, which may still work. The application itself reports that it cannot
      // create a new pool.
    }
    return new UrlEndpoint.Login(
        current.getJdbcUrl(),
        current.getUsername(),
        current.getPassword(),
        current.getDataSourceProperties(),
        current.getSchema(),
        current.getConnectionInitSql());
  }
}
