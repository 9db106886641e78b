package org.outboxconnect.spring.internal.publish;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.sql.SqlFailure;
import org.outboxconnect.sql.internal.Sql;
import org.springframework.jdbc.datasource.ConnectionProxy;

/**
 * Gives a transaction's waiting events the same fate as its other changes, on a database other than
 * PostgreSQL. This proxy of the connection and its statements writes the events before each call
 * that can commit or set a savepoint, and discards them at a rollback.
 */
final class WatchedConnection {

  /** The calls that can commit, set a savepoint, or select another outbox table. */
  private static final Set<String> BOUNDARIES =
      Set.of(
          "commit",
          "setAutoCommit",
          "setTransactionIsolation",
          "setSavepoint",
          "setCatalog",
          "setSchema");

  /**
   * Matches the start of SQL that only reads or changes rows. Any other SQL counts as a boundary,
   * because each database has its own statements that commit. MySQL runs a comment with a "!".
   */
  private static final Pattern ROWS_ONLY =
      Pattern.compile(
          "(?is)(?:[\\s(]++|/\\*(?!M?!).*?\\*/|--[^\\n]*+)*+"
              + "(?:SELECT|INSERT|UPDATE|DELETE|REPLACE|MERGE|WITH)\\b[^;]*+[;\\s]*+");

  private final Connection target;
  private final DeferredSends sends;
  private final Connection proxy;

  private WatchedConnection(Connection target, DeferredSends sends) {
    this.target = target;
    this.sends = sends;
    this.proxy = proxy(ConnectionProxy.class, target, "");
  }

  static Connection of(Connection target, DeferredSends sends) {
    return new WatchedConnection(target, sends).proxy;
  }

  private <T> T proxy(Class<T> type, Object object, String sql) {
    return type.cast(
        Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {type}, new Handler(object, sql)));
  }

  /** Handles the calls on the connection, its metadata, or one of its statements. */
  private final class Handler implements InvocationHandler {
    private final Object object;
    private final String preparedSql;
    private boolean hasBoundaryInBatch;

    Handler(Object object, String preparedSql) {
      this.object = object;
      this.preparedSql = preparedSql;
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // Calling equals on the proxy would recurse.
    public @Nullable Object invoke(
        Object self, Method method, @Nullable Object @Nullable [] arguments) throws Throwable {
      Object first = arguments == null ? null : arguments[0];
      String sql = first instanceof String text ? text : preparedSql;
      String name = method.getName();
      if (name.equals("equals")) {
        return self == first || object.equals(first);
      } else if (!sends.isWriting()) {
        before(name, sql);
      }
      Object result = name.equals("getTargetConnection") ? target : call(method, arguments);
      Class<?> type = method.getReturnType();
      if (name.equals("rollback")) {
        // Each waiting event is younger than every savepoint, because a savepoint is a boundary.
        sends.discardFrom(0);
      } else if (name.equals("getConnection")) {
        return proxy;
      } else if (result != null
          && (Statement.class.isAssignableFrom(type) || type == DatabaseMetaData.class)) {
        return proxy(type, result, sql);
      }
      return result;
    }

    private void before(String name, String sql) {
      if (name.equals("unwrap") || name.equals("getTargetConnection")) {
        // Stop deferring, because the caller gets an object whose calls this class does not see.
        sends.write();
      } else if (name.equals("addBatch")) {
        hasBoundaryInBatch |= preparedSql.isEmpty() && !ROWS_ONLY.matcher(sql).matches();
      } else if (sends.hasUnwritten()
          && (name.startsWith("execute") ? isBoundary(sql) : BOUNDARIES.contains(name))) {
        sends.writeEarly();
      }
    }

    private boolean isBoundary(String sql) {
      return sql.isEmpty() ? hasBoundaryInBatch : !ROWS_ONLY.matcher(sql).matches();
    }

    private @Nullable Object call(Method method, @Nullable Object @Nullable [] arguments)
        throws Throwable {
      try {
        return method.invoke(object, arguments);
      } catch (InvocationTargetException e) {
        if (e.getTargetException() instanceof SQLException failure && hasRolledBack(failure)) {
          sends.abandon(TransactionGuard.endedEarly());
        }
        throw e.getTargetException();
      }
    }

    private boolean hasRolledBack(SQLException failure) {
      try {
        return Sql.of(target)
            .filter(sql -> sql.dialect().classify(failure) == SqlFailure.CONFLICT)
            .isPresent();
      } catch (SQLException closed) {
        return true;
      }
    }
  }
}
