package org.outboxconnect.bench.writer;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.util.concurrent.locks.LockSupport;
import javax.net.SocketFactory;

/** Sockets for the JDBC driver, on which a round trip takes about a millisecond. */
public final class DistantSockets extends SocketFactory {

  /** Waking up and the loopback add the rest. */
  private static final long DELAY_NANOS = 850_000;

  /** The driver calls it. */
  public DistantSockets() {}

  @Override
  public Socket createSocket() {
    return new Socket() {
      @Override
      public OutputStream getOutputStream() throws IOException {
        return new Delayed(super.getOutputStream());
      }
    };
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

  /** The driver sends each request with one write. */
  private static final class Delayed extends FilterOutputStream {

    Delayed(OutputStream socket) {
      super(socket);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      LockSupport.parkNanos(DELAY_NANOS);
      out.write(bytes, offset, length);
    }
  }
}
