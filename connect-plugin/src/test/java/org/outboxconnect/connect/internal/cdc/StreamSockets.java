package org.outboxconnect.connect.internal.cdc;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;

/** Gives Debezium's connections a route of their own, and leaves the connector's others alone. */
public final class StreamSockets extends DriverSocketFactory {

  static volatile int port;

  /** Debezium's connections wait until this is complete. */
  static volatile CompletableFuture<Void> opening = CompletableFuture.completedFuture(null);

  private final boolean isDebeziums;

  public StreamSockets(Properties properties) {
    isDebeziums = isOfDebezium(properties);
  }

  @Override
  public Socket createSocket() {
    if (!isDebeziums) {
      return new Socket();
    }
    opening.join();
    return new Socket() {
      @Override
      public void connect(SocketAddress server, int timeout) throws IOException {
        super.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), timeout);
      }
    };
  }
}
