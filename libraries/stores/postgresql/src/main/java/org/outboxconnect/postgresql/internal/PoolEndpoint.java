package org.outboxconnect.postgresql.internal;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.sql.DataSource;
import org.outboxconnect.contract.internal.Daemons;
import org.postgresql.PGConnection;

/**
 * Borrows the relay's connections from the application's data source. The relay uses this class if
 * it cannot read the data source's URL and credentials, and so cannot open connections of its own.
 * Closing a borrowed connection aborts it instead of returning it for reuse. The pool therefore
 * never lends the application a connection that still has the relay's locks and settings.
 */
final class PoolEndpoint implements Endpoint {

  private static final int SPARE_SECONDS = 5;

  private final DataSource dataSource;
  private final String instance;
  private volatile boolean hasSpare;

  PoolEndpoint(DataSource dataSource, String instance) {
    this.dataSource = dataSource;
    this.instance = instance;
  }

  @Override
  public Connection open(boolean listens) throws SQLException {
    Connection connection = dataSource.getConnection();
    try {
      if (!connection.isWrapperFor(PGConnection.class)) {
        throw new SQLException(
            "The data source does not use the PostgreSQL driver. [Hint: give the relay a jdbc:postgresql: URL]",
            "0A000");
      }
      requireSpare();
      connection.setAutoCommit(true);
      return abortedOnClose(connection);
    } catch (SQLException | RuntimeException e) {
      Jdbc.close(connection);
      throw e;
    }
  }

  /**
   * Fails unless the pool can lend a second connection, so that the relay does not take the
   * application's only connection. The test borrows a connection on another thread and waits for a
   * limited time, because some pools wait for a free connection indefinitely.
   */
  private void requireSpare() throws SQLException {
    if (hasSpare) {
      return;
    }
    FutureTask<Boolean> borrowed =
        new FutureTask<>(() -> {
          dataSource.getConnection().close();
          return true;
        });
    Daemons.named("outbox-relay-pool-check").newThread(borrowed).start();
    try {
      hasSpare = borrowed.get(SPARE_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new SQLException(
          "The pool has no connection left for the application once the relay has taken one. [Hint: enlarge the pool, or give the relay its own URL, in Spring Boot with outbox.relay.url]",
          "0A000",
          e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new SQLException("Interrupted while connecting", "08001", e);
    }
  }

  private static Connection abortedOnClose(Connection connection) {
    InvocationHandler handler =
        (proxy, method, arguments) -> {
          if (method.getName().equals("close")) {
            try {
              connection.abort(Runnable::run);
            } finally {
              Jdbc.close(connection);
            }
            return null;
          }
          try {
            return method.invoke(connection, arguments);
          } catch (InvocationTargetException e) {
            throw e.getTargetException();
          }
        };
    return (Connection)
        Proxy.newProxyInstance(
            PoolEndpoint.class.getClassLoader(), new Class<?>[] {Connection.class}, handler);
  }

  @Override
  public String instance() {
    return instance;
  }

  @Override
  public boolean allowsSecondConnection() {
    return false;
  }

  @Override
  public String toString() {
    return "the database of " + dataSource.getClass().getSimpleName();
  }
}
