package org.outboxconnect.connect.internal;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import javax.net.SocketFactory;

/**
 * Makes sockets that say at once whether something has arrived. pgjdbc 42.7.14 asks that by a read
 * with a time-out of one millisecond, after each notification anew; so it hands none over until
 * writers have paused for that long. May go when the control of {@code WakeUpIT} fails. See
 * docs/rationale.md#why-has-a-relay-that-listens-sockets-of-its-own.
 */
public final class PeekingSocketFactory extends SocketFactory {

  /** A read with this time-out doesn't wait at all. */
  public static final int PEEK_MILLIS = 1;

  /** Called by the driver. */
  public PeekingSocketFactory() {}

  @Override
  public Socket createSocket() {
    return new PeekingSocket();
  }

  @Override
  public Socket createSocket(String host, int port) throws SocketException {
    throw unconnectedOnly();
  }

  @Override
  public Socket createSocket(InetAddress host, int port) throws SocketException {
    throw unconnectedOnly();
  }

  @Override
  public Socket createSocket(String host, int port, InetAddress from, int fromPort)
      throws SocketException {
    throw unconnectedOnly();
  }

  @Override
  public Socket createSocket(InetAddress host, int port, InetAddress from, int fromPort)
      throws SocketException {
    throw unconnectedOnly();
  }

  private static SocketException unconnectedOnly() {
    return new SocketException(
        "Expected a driver that connects its sockets itself. [Hint: take the pgjdbc of the full archive, or leave notify.enabled off]");
  }

  /** TLS lies on top of it, and passes time-outs and reads down. */
  private static final class PeekingSocket extends Socket {

    @Override
    public InputStream getInputStream() throws IOException {
      return new FilterInputStream(super.getInputStream()) {
        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
          if (getSoTimeout() == PEEK_MILLIS && available() == 0) {
            throw new SocketTimeoutException("Nothing has arrived");
          }
          return super.read(buffer, offset, length);
        }
      };
    }
  }
}
