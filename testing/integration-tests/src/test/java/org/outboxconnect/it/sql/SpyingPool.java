package org.outboxconnect.it.sql;

import com.zaxxer.hikari.HikariDataSource;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import javax.sql.DataSource;

/** Lends the connections of another pool, and sees their queries and rows. */
class SpyingPool extends HikariDataSource {

  final AtomicLong rows = new AtomicLong();
  private final DataSource pool;

  SpyingPool(DataSource pool) {
    this.pool = pool;
  }

  /** Returns the connection that runs a prepared query. */
  Connection route(String query, Connection own, boolean isInTransaction) throws SQLException {
    return own;
  }

  @Override
  public Connection getConnection() throws SQLException {
    return spy(Connection.class, pool.getConnection(), new AtomicBoolean());
  }

  private <T> T spy(Class<T> type, Object own, AtomicBoolean isInTransaction) {
    return type.cast(
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> {
              String text = arguments != null && arguments[0] instanceof String sql ? sql : "";
              if (text.matches("START TRANSACTION|COMMIT")) {
                isInTransaction.set(text.startsWith("START"));
              }
              Object result =
                  call(
                      method,
                      text.startsWith("SELECT") && own instanceof Connection connection
                          ? route(text, connection, isInTransaction.get())
                          : own,
                      arguments);
              if (method.getName().equals("next") && result.equals(true)) {
                rows.incrementAndGet();
              }
              return result instanceof Statement || result instanceof ResultSet
                  ? spy(method.getReturnType(), result, isInTransaction)
                  : result;
            }));
  }

  private static Object call(Method method, Object target, Object[] arguments) throws Throwable {
    try {
      return method.invoke(target, arguments);
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
  }
}
