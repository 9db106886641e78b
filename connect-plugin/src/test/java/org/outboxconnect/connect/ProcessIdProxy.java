package org.outboxconnect.connect;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;

/** Imitates Neon's proxy: one server session per connection, announced with another process ID. */
final class ProcessIdProxy implements AutoCloseable {

  private static final int BACKEND_KEY_DATA = 'K';

  private final InetAddress loopback = InetAddress.getLoopbackAddress();
  private final ServerSocket listener = new ServerSocket(0, 0, loopback);
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final AtomicInteger rewritten = new AtomicInteger();

  /** Clients need {@code sslmode=disable}. */
  ProcessIdProxy(int serverPort) throws IOException {
    start(() -> {
      while (true) {
        Socket client = listener.accept();
        Socket server = new Socket(loopback, serverPort);
        start(() -> forwardRequests(client, server));
        start(() -> forwardResponses(server, client));
      }
    });
  }

  /** Each job ends with an IOException when its socket closes. */
  private void start(Callable<Long> job) {
    var _ = threads.submit(job);
  }

  private static long forwardRequests(Socket client, Socket server) throws IOException {
    try (server) {
      server.setTcpNoDelay(true);
      return client.getInputStream().transferTo(server.getOutputStream());
    }
  }

  private long forwardResponses(Socket server, Socket client) throws IOException {
    try (client) {
      client.setTcpNoDelay(true);
      DataInputStream in = new DataInputStream(server.getInputStream());
      OutputStream out = client.getOutputStream();
      byte type;
      do {
        type = in.readByte();
        int length = in.readInt();
        ByteBuffer message = ByteBuffer.allocate(1 + length).put(type).putInt(length);
        message.put(in.readNBytes(length - Integer.BYTES));
        if (type == BACKEND_KEY_DATA) {
          message.putInt(1 + Integer.BYTES, -rewritten.incrementAndGet());
        }
        out.write(message.array());
      } while (type != BACKEND_KEY_DATA);
      return in.transferTo(out);
    }
  }

  int port() {
    return listener.getLocalPort();
  }

  int rewritten() {
    return rewritten.get();
  }

  @Override
  public void close() throws IOException {
    listener.close();
    threads.shutdown();
  }
}
