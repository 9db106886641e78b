package org.outboxconnect.postgresql.internal;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import javax.net.SocketFactory;

/**
 * Creates sockets on which the JDBC driver can check for new data without a delay. That check is
 * called a <i>peek</i>. pgjdbc peeks with a read that times out after one millisecond. On a normal
 * socket, that wait would delay every notification and every batch of events. These sockets answer
 * a peek at once. If the peek has found nothing, the thread can wait for data with {@link
 * #awaitBytes}.
 */
public final class PeekingSocketFactory extends SocketFactory {

  /**
   * The timeout of the driver's peek. On this factory's sockets, a read with this timeout does not
   * wait at all.
   */
  public static final int PEEK_MILLIS = 1;

  private static final ThreadLocal<PeekingSocket> EMPTY = new ThreadLocal<>();

  /**
   * Creates the factory. The driver calls this constructor if its property {@code socketFactory}
   * names this class.
   */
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
        "The JDBC driver asked for a connected socket, which is not supported. [Hint: use the driver of the full archive, or set notify.enabled or fast.path.enabled to false]");
  }

  /**
   * Waits for bytes on the socket on which this thread's last peek found nothing. The bytes stay in
   * the socket's buffer, for the driver to read.
   *
   * @return whether bytes have arrived
   * @throws IOException if the connection has been closed. The driver's peek would not report that.
   */
  public static boolean awaitBytes(int maxMillis) throws IOException, InterruptedException {
    PeekingSocket socket = EMPTY.get();
    if (socket == null || socket.isClosed()) {
      // There is no open socket to wait on, so pause briefly and let the caller try to read. The
      // socket is null if the driver has not peeked yet, or if the driver uses another socket
      // factory. The socket can be closed because Kafka Connect reuses threads, so the thread-local
      // variable may still hold the socket of an earlier task.
      Thread.sleep(1);
      return true;
    }
    return socket.awaitBytes(maxMillis);
  }

  /**
   * Signals that a peek found no bytes. It is thrown for every empty peek, so it has no stack
   * trace.
   */
  private static final class NoBytes extends SocketTimeoutException {
    private static final long serialVersionUID = 1;

    @Override
    public synchronized Throwable fillInStackTrace() {
      return this;
    }
  }

  /**
   * A buffering socket whose peek does not wait. This also works with TLS, because the TLS socket
   * wraps this socket and delegates its timeouts and reads to it.
   */
  private static final class PeekingSocket extends Socket {
    private final byte[] buffer = new byte[65_536];
    private int position;
    private int limit;

    @Override
    public InputStream getInputStream() throws IOException {
      InputStream wire = super.getInputStream();
      return new InputStream() {
        @Override
        public int available() throws IOException {
          synchronized (buffer) {
            return position < limit ? limit - position : wire.available();
          }
        }

        @Override
        public int read() throws IOException {
          byte[] one = new byte[1];
          return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
          return take(wire, target, offset, length);
        }

        @Override
        public void close() throws IOException {
          wire.close();
        }
      };
    }

    private int take(InputStream wire, byte[] target, int offset, int length) throws IOException {
      synchronized (buffer) {
        if (position == limit && getSoTimeout() == PEEK_MILLIS && wire.available() == 0) {
          EMPTY.set(this);
          throw new NoBytes();
        } else if (position == limit && !fill(wire)) {
          return -1;
        }
        int count = Math.min(length, limit - position);
        System.arraycopy(buffer, position, target, offset, count);
        position += count;
        return count;
      }
    }

    private boolean fill(InputStream wire) throws IOException {
      int count = wire.read(buffer);
      position = 0;
      limit = Math.max(0, count);
      return count > 0;
    }

    boolean awaitBytes(int maxMillis) throws IOException {
      synchronized (buffer) {
        int timeout = getSoTimeout();
        setSoTimeout(maxMillis);
        try {
          if (position == limit && !fill(super.getInputStream())) {
            throw new EOFException("The server closed the connection");
          }
          return true;
        } catch (SocketTimeoutException nothing) {
          return false;
        } finally {
          setSoTimeout(timeout);
        }
      }
    }
  }
}
