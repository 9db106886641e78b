package org.outboxconnect.client;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a connection so that a <i>handler</i> cannot end the connection's transaction. A handler is
 * the application's code that applies consumed messages. Before the handler starts, the transaction
 * has already recorded those messages in the inbox. If the handler committed early, the messages
 * would count as applied, although the handler has not yet written all of their changes.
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
   * Returns a wrapper of the connection that rejects every call which would end the transaction.
   *
   * @param what describes the operation for error messages, for example "apply 3 messages"
   */
  static Connection of(Connection connection, String what) {
    return (Connection)
        Proxy.newProxyInstance(
            HandlerConnection.class.getClassLoader(),
            new Class<?>[] {Connection.class},
            new HandlerConnection(connection, what));
  }

  /** Returns the connection inside the wrapper, or the given connection if it is not wrapped. */
  static Connection unguarded(Connection connection) {
    return Proxy.isProxyClass(connection.getClass())
            && Proxy.getInvocationHandler(connection) instanceof HandlerConnection guard
        ? unguarded(guard.connection)
        : connection;
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // A proxy equals only itself.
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
