package org.outboxconnect.client;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Guards the connection that is given to a handler, the application's code that applies a consumed
 * message, so that the handler cannot end the transaction. While a handler runs, the inbox has
 * already recorded messages whose effects are not written yet. A commit by the handler would store
 * those records without the effects.
 */
final class HandlerConnection implements InvocationHandler {

  private static final Set<String> ENDS = Set.of("commit", "close", "abort");

  private final Connection connection;
  private final String what;

  private HandlerConnection(Connection connection, String what) {
    this.connection = connection;
    this.what = what;
  }

  /**
   * Guards the connection.
   *
   * @param what the call, as in "apply 3 messages"
   */
  static Connection of(Connection connection, String what) {
    return (Connection)
        Proxy.newProxyInstance(
            HandlerConnection.class.getClassLoader(),
            new Class<?>[] {Connection.class},
            new HandlerConnection(connection, what));
  }

  /** The connection without this guard. */
  static Connection unguarded(Connection connection) {
    return Proxy.isProxyClass(connection.getClass())
            && Proxy.getInvocationHandler(connection) instanceof HandlerConnection guard
        ? unguarded(guard.connection)
        : connection;
  }

  @Override
  public @Nullable Object invoke(
      Object proxy, Method method, @Nullable Object @Nullable [] arguments) throws Throwable {
    String name = method.getName();
    if (ends(name, arguments)) {
      throw new EndedTransactionException(
          "Cannot %s: the handler called %s on a transaction it does not own. [Hint: do not commit, roll back or close the connection in a handler]"
              .formatted(what, name),
          null);
    }
    if (name.equals("equals")) {
      return arguments != null && proxy == arguments[0];
    }
    try {
      return method.invoke(connection, arguments);
    } catch (InvocationTargetException e) {
      throw e.getTargetException();
    }
  }

  /** Whether this call would end the transaction. Rolling back to a savepoint does not. */
  private static boolean ends(String name, @Nullable Object @Nullable [] arguments) {
    return ENDS.contains(name)
        || (name.equals("rollback") && arguments == null)
        || (name.equals("setAutoCommit") && arguments != null && Boolean.TRUE.equals(arguments[0]));
  }
}
