package org.outboxconnect.diagnosis.internal.observe;

import java.io.EOFException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;

/**
 * Inspects the chain of causes of a JDBC driver's exception. The exception's own message is not
 * enough, because it is the same for many different failures.
 */
final class Causes {

  private static final int MOST = 10;

  private Causes() {}

  static boolean isTimeout(Throwable failure) {
    return all(failure).anyMatch(SocketTimeoutException.class::isInstance);
  }

  /**
   * Returns a short description of the root cause in parentheses, to append to the driver's
   * message. The result is empty if the exception has no cause. It never quotes the cause's
   * message.
   */
  static String suffix(Throwable failure) {
    Throwable root = all(failure).reduce(failure, (upper, lower) -> lower);
    if (root.equals(failure)) {
      return "";
    }
    boolean encrypted = all(failure).anyMatch(SSLException.class::isInstance);
    return " (%s%s)".formatted(encrypted ? "TLS: " : "", word(root));
  }

  private static Stream<Throwable> all(Throwable failure) {
    return Stream.iterate(failure, cause -> cause != null, Throwable::getCause).limit(MOST);
  }

  private static String word(Throwable cause) {
    if (cause instanceof UnknownHostException) {
      return "unknown host";
    }
    if (cause instanceof SocketTimeoutException) {
      return "timed out";
    }
    if (cause instanceof NoRouteToHostException) {
      return "no route to host";
    }
    if (cause instanceof ConnectException) {
      return String.valueOf(cause.getMessage()).contains("refused")
          ? "connection refused"
          : "no connection";
    }
    return cause instanceof EOFException
        ? "the server closed the connection"
        : cause.getClass().getSimpleName();
  }
}
