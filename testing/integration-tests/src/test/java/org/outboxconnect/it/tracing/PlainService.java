package org.outboxconnect.it.tracing;

import com.sun.net.httpserver.HttpServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.client.consumer.InboxConsumer;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.stack.process.TracedJvm;
import org.postgresql.ds.PGSimpleDataSource;

/** Without Spring or a tracing library, it writes an event for each request, and consumes it. */
final class PlainService {

  private PlainService() {}

  public static void main(String[] unused) throws Exception {
    String type = System.getProperty("type");
    String servers = System.getProperty("kafka");
    PGSimpleDataSource database = new PGSimpleDataSource();
    database.setUrl(System.getProperty("url"));
    if (Boolean.getBoolean("relay")) {
      OutboxRelay.builder()
          .dataSource(database)
          .kafka(Map.of("bootstrap.servers", servers))
          .start();
    }
    InboxConsumer consumer =
        InboxConsumer.builder()
            .kafka(Map.of("bootstrap.servers", servers, "group.id", type))
            .topics(type + ".events")
            .dataSource(database)
            .handler((connection, message) -> {
              try (Statement statement = connection.createStatement()) {
                statement.execute("INSERT INTO shipments DEFAULT VALUES");
              }
            })
            .build();
    serve(database, type);
    new Thread(consumer::run, "consumer").start();
  }

  private static void serve(PGSimpleDataSource database, String type) throws Exception {
    OutboxWriter writer = OutboxWriter.builder().build();
    HttpServer server =
        HttpServer.create(
            new InetSocketAddress(
                InetAddress.getLoopbackAddress(), Integer.getInteger(TracedJvm.PORT)),
            0);
    server.createContext(
        "/orders",
        request -> {
          try (request;
              Connection connection = database.getConnection()) {
            connection.setAutoCommit(false);
            writer.append(connection, OutboxEvent.of(type, "o-42", "OrderPlaced", "{}"));
            connection.commit();
            request.sendResponseHeaders(204, -1);
          } catch (SQLException e) {
            throw new IllegalStateException(e);
          }
        });
    server.start();
  }
}
