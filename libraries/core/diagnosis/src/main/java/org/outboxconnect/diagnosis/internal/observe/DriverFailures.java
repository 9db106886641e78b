package org.outboxconnect.diagnosis.internal.observe;

import java.io.EOFException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import javax.net.ssl.SSLException;
import org.outboxconnect.contract.internal.Causes;

/**
 * Inspects the chain of causes of a JDBC driver's exception. The exception's own message is not
 * enough, because it is the same for many different failures.
 */
final class DriverFailures {

  private DriverFailures() {}

  static boolean isTimeout(Throwable failure) {
    return Causes.of(failure).anyMatch(SocketTimeoutException.class::isInstance);
  }

  /**
   * Returns a short description of the root cause in parentheses, to append to the driver's
   * message. The result is empty if the exception has no cause. It never quotes the cause's
   * message.
   */
  static String suffix(Throwable failure) {
    Throwable root = Causes.root(failure);
    if (root.equals(failure)) {
      return "";
    }
    boolean encrypted = Causes.of(failure).anyMatch(SSLException.class::isInstance);
    return " (%s%s)".formatted(encrypted ? "TLS: " : "", word(root));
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
