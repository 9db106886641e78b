package org.outboxconnect.connect.internal.cdc;

import java.net.InetAddress;
import java.net.Socket;
import java.util.Properties;
import javax.net.SocketFactory;

/** The base of a test's socket factory for pgjdbc, which connects each socket itself. */
public abstract class DriverSocketFactory extends SocketFactory {

  private static final String ONLY_UNCONNECTED = "pgjdbc asks only for unconnected sockets";

  /** Whether a connection with these properties is Debezium's, and not the connector's own. */
  static boolean isOfDebezium(Properties properties) {
    return properties.getProperty("replication") != null
        || properties.getProperty("ApplicationName").startsWith("Debezium");
  }

  @Override
  public final Socket createSocket(String host, int port) {
    throw new AssertionError(ONLY_UNCONNECTED);
  }

  @Override
  public final Socket createSocket(String host, int port, InetAddress local, int localPort) {
    throw new AssertionError(ONLY_UNCONNECTED);
  }

  @Override
  public final Socket createSocket(InetAddress host, int port) {
    throw new AssertionError(ONLY_UNCONNECTED);
  }

  @Override
  public final Socket createSocket(InetAddress host, int port, InetAddress local, int localPort) {
    throw new AssertionError(ONLY_UNCONNECTED);
  }
}
