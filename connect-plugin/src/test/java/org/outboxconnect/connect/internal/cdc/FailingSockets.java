package org.outboxconnect.connect.internal.cdc;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import javax.net.SocketFactory;

/** Refuses the first connection, then the second of the next attempt, then the third, and so on. */
public final class FailingSockets extends SocketFactory {

  private static int failures;
  private static int sinceFailure;

  static synchronized void failEachInTurn() {
    failures = 0;
    sinceFailure = 0;
  }

  static synchronized int failures() {
    return failures;
  }

  private static synchronized Socket next() throws IOException {
    if (sinceFailure++ < failures) {
      return new Socket();
    }
    failures++;
    sinceFailure = 0;
    throw new ConnectException("Connection refused");
  }

  @Override
  public Socket createSocket() throws IOException {
    return next();
  }

  @Override
  public Socket createSocket(String host, int port) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Socket createSocket(String host, int port, InetAddress local, int localPort) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Socket createSocket(InetAddress host, int port) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort) {
    throw new UnsupportedOperationException();
  }
}
