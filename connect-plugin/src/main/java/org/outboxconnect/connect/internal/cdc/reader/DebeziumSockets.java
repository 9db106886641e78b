package org.outboxconnect.connect.internal.cdc.reader;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.SocketFactory;
import org.postgresql.core.SocketFactoryFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects the database sockets that one instance of Debezium's task opens, so that they can be
 * closed when the task stops. Closing them ends a read that would otherwise wait forever. Debezium
 * does not expose its connections, so a socket factory collects them.
 */
public final class DebeziumSockets implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(DebeziumSockets.class);

  // The names of JDBC driver properties. The driver creates the socket factory from its class name,
  // and passes the properties to that factory.
  private static final String FACTORY = "socketFactory";
  private static final String OWNER = "outboxSocketOwner";
  private static final String ORIGINAL_FACTORY = "outboxOriginalSocketFactory";

  private static final Map<String, DebeziumSockets> BY_ID = new ConcurrentHashMap<>();

  private final String id = UUID.randomUUID().toString();
  private final List<Socket> sockets = new ArrayList<>();
  private boolean isClosed;

  DebeziumSockets() {}

  /**
   * Changes Debezium's settings so that its sockets are collected. It does nothing if the JDBC
   * driver has another class loader than this plugin, because the driver would then be unable to
   * load {@link Factory}.
   */
  void track(Map<String, String> settings) {
    if (!FastPath.sharesClassLoader("org.postgresql.Driver")) {
      return;
    }
    for (String prefix : List.of("database.", "driver.")) {
      String original = settings.remove(prefix + FACTORY);
      if (original != null) {
        settings.put("driver." + ORIGINAL_FACTORY, original);
      }
    }
    settings.put("driver." + FACTORY, Factory.class.getName());
    settings.put("driver." + OWNER, id);
    BY_ID.put(id, this);
  }

  private synchronized boolean add(Socket socket) {
    sockets.removeIf(Socket::isClosed);
    return !isClosed && sockets.add(socket);
  }

  /** Closes the sockets, and refuses new ones. */
  @Override
  public synchronized void close() {
    isClosed = true;
    BY_ID.remove(id);
    for (Socket socket : sockets) {
      try {
        socket.close();
      } catch (IOException e) {
        LOG.debug("Cannot close a socket of Debezium", e);
      }
    }
  }

  /**
   * A socket factory that records each socket that it creates. It delegates the creation to the
   * factory that the driver would use without this class.
   */
  public static final class Factory extends SocketFactory {
    private final String owner;
    private final SocketFactory original;

    /** Called by the driver. */
    public Factory(Properties properties) throws SQLException {
      Properties unchanged = new Properties();
      properties.stringPropertyNames().stream()
          .filter(key -> !List.of(FACTORY, OWNER, ORIGINAL_FACTORY).contains(key))
          .forEach(key -> unchanged.setProperty(key, properties.getProperty(key)));
      unchanged.compute(FACTORY, (key, none) -> properties.getProperty(ORIGINAL_FACTORY));
      this.owner = properties.getProperty(OWNER, "");
      this.original = SocketFactoryFactory.getSocketFactory(unchanged);
    }

    private Socket collected(Socket socket) throws IOException {
      DebeziumSockets sockets = BY_ID.get(owner);
      if (sockets == null || !sockets.add(socket)) {
        socket.close();
        throw new SocketException("Debezium's task is stopping");
      }
      return socket;
    }

    @Override
    public Socket createSocket() throws IOException {
      return collected(original.createSocket());
    }

    @Override
    public Socket createSocket(String host, int port) throws IOException {
      return collected(original.createSocket(host, port));
    }

    @Override
    public Socket createSocket(InetAddress host, int port) throws IOException {
      return collected(original.createSocket(host, port));
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress from, int fromPort)
        throws IOException {
      return collected(original.createSocket(host, port, from, fromPort));
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress from, int fromPort)
        throws IOException {
      return collected(original.createSocket(host, port, from, fromPort));
    }
  }
}
