package org.outboxconnect.it.cdc;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import javax.net.SocketFactory;
import org.postgresql.plugin.AuthenticationPlugin;
import org.postgresql.plugin.AuthenticationRequestType;

/** A user's authentication plugin and socket factory. Both need the property {@code tokenFile}. */
public final class FileTokens extends SocketFactory implements AuthenticationPlugin {

  private static final ThreadLocal<Boolean> HAS_CREATED_SOCKET =
      ThreadLocal.withInitial(() -> false);

  private final Path file;
  private final boolean needsOwnSockets;

  /**
   * With the property {@code ownSockets}, a login fails unless this class has created its socket.
   */
  public FileTokens(Properties properties) {
    file = Path.of(properties.getProperty("tokenFile"));
    needsOwnSockets = properties.getProperty("ownSockets") != null;
  }

  @Override
  public char[] getPassword(AuthenticationRequestType type) {
    boolean hasCreatedSocket = HAS_CREATED_SOCKET.get();
    HAS_CREATED_SOCKET.remove();
    if (needsOwnSockets && !hasCreatedSocket) {
      throw new IllegalStateException("The socket factory was replaced");
    }
    try {
      return Files.readString(file).toCharArray();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public Socket createSocket() {
    HAS_CREATED_SOCKET.set(true);
    return new Socket();
  }

  @Override
  public Socket createSocket(String host, int port) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Socket createSocket(InetAddress host, int port) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Socket createSocket(String host, int port, InetAddress from, int fromPort) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Socket createSocket(InetAddress host, int port, InetAddress from, int fromPort) {
    throw new UnsupportedOperationException();
  }
}
