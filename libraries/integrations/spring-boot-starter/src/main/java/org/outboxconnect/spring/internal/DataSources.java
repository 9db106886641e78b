package org.outboxconnect.spring.internal;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.util.Optional;
import javax.sql.DataSource;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.TransactionManager;

/** Inspects Spring's proxies and routers around a data source, without taking a connection. */
public final class DataSources {

  private DataSources() {}

  /**
   * Returns the data source that a transaction manager uses as the key when it binds its connection
   * to the thread.
   */
  public static DataSource resourceKey(DataSource source) {
    return source instanceof TransactionAwareDataSourceProxy proxy
        ? requireNonNull(proxy.getTargetDataSource())
        : source;
  }

  /**
   * Returns the data source of a transaction manager, if it has one. This method reads the bean
   * property {@code dataSource} by reflection. The JDBC, JPA and Hibernate transaction managers all
   * have that property, but no common interface declares it.
   */
  public static Optional<DataSource> of(TransactionManager manager) {
    BeanWrapper properties = PropertyAccessorFactory.forBeanPropertyAccess(manager);
    return properties.isReadableProperty("dataSource")
            && properties.getPropertyValue("dataSource") instanceof DataSource source
        ? Optional.of(resourceKey(source))
        : Optional.empty();
  }

  /** Looks through any proxies, and returns the outermost routing data source, if there is one. */
  public static Optional<AbstractRoutingDataSource> router(DataSource source) {
    DataSource target = source;
    while (target instanceof DelegatingDataSource proxy) {
      target = proxy.getTargetDataSource();
    }
    return target == null ? Optional.empty() : unwrap(target, AbstractRoutingDataSource.class);
  }

  /**
   * Unwraps a data source to the given type. The result is empty if it wraps no such object, or if
   * a wrapper does not reveal what it wraps.
   */
  public static <T> Optional<T> unwrap(DataSource source, Class<T> type) {
    try {
      return source.isWrapperFor(type) ? Optional.of(source.unwrap(type)) : Optional.empty();
    } catch (SQLException | UnsupportedOperationException opaque) {
      return Optional.empty();
    }
  }

  /**
   * Returns the target that the router now selects on this thread; empty if the router rejects the
   * thread's current lookup key.
   */
  public static Optional<Object> currentTarget(AbstractRoutingDataSource router) {
    try {
      return Optional.ofNullable(SpringInternals.ROUTER_TARGET.on(router));
    } catch (RuntimeException refused) {
      return Optional.empty();
    }
  }
}
